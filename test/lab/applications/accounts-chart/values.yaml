replicaCount: 2

image:
  repository: example.test/applications
  pullPolicy: IfNotPresent

ingress:
  host: accounts.example.test

media:
  size: 1Gi

postgresql:
  image: postgres:lab
  size: 1Gi
  auth:
    username: accounts
    password: change-me
    database: accounts
