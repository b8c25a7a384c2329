import { expect, it } from 'vitest'
import { isLoadError } from './load-errors.ts'

it.each([
  'ERROR:  relation "users" already exists',
  'ERROR:  database "app" is being accessed by other users',
  'ERROR:  role "reports" does not exist',
  'psql:<stdin>:83: ERROR:  type "earth" does not exist',
  'FATAL:  terminating connection due to administrator command',
  'FEHLER:  Relation »users« existiert bereits',
  'psql: error: connection to server was lost',
  'psql:<stdin>:12: error: \\connect: connection to server failed',
  'pg_restore: error: could not execute query',
  "ERROR 1050 (42S01) at line 25: Table 'users' already exists",
])('%s fails a load', (line) => expect(isLoadError(line)).toBe(true))

it.each([
  'ERROR:  current user cannot be dropped',
  'ERROR:  role "postgres" already exists',
  'psql:<stdin>:30: ERROR:  role "shop" already exists',
  'ERROR:  cannot drop role postgres because it is required by the database system',
  'ERROR:  database "app" already exists',
  'NOTICE:  database "app" does not exist, skipping',
  'WARNING:  no privileges were granted for "public"',
  'COPY 1000',
])("%s doesn't fail a load", (line) => expect(isLoadError(line)).toBe(false))
