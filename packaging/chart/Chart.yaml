apiVersion: v2
name: quadhsm
description: A software HSM that runs as a pair or a quad, with a witness
version: 0.2.0
