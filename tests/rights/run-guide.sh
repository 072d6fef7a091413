#!/bin/bash
echo "skipped: this scenario has no checks"
exit 77
