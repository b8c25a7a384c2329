// The store's tests are its contract. They run on SQLite where they are, and here again on PostgreSQL.
import { describe } from 'vitest'
import { hasPostgres } from '../../kit/postgres/index.ts'
import { NEEDS_POSTGRES, repeatTestFiles, usePostgres } from '../../kit/postgres/repeat-on-postgres.ts'
import { testCommands, testSharing } from './command-cases.ts'
import { testLock } from './lock-cases.ts'
import { testOpening } from './opening-cases.ts'

describe.skipIf(!hasPostgres)(`on PostgreSQL${NEEDS_POSTGRES}`, () => {
  const postgres = usePostgres()
  repeatTestFiles(['store/*', 'store/auth/*', 'store/backups/*'])
  describe('opening', () => {
    testOpening(postgres)
  })
  describe('the lock', () => {
    testLock(postgres)
  })
  describe('commands', () => {
    testCommands()
  })
  describe('shared files', () => {
    testSharing()
  })
})
