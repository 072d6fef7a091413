#!/bin/bash
# Fixed keys and limited users.
exit 77
