apiVersion: v2
name: accounts
description: User accounts in PostgreSQL, with avatars on a volume
type: application
version: 1.0.0
appVersion: lab
