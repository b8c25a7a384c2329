// The coordinator's tests that use the most of the store, again on PostgreSQL. To run all of them that way:
// DROVER_TEST_DATABASE=postgres vitest run --project coordinator
import { describe } from 'vitest'
import { hasPostgres } from '../../kit/postgres/index.ts'
import { NEEDS_POSTGRES, repeatTestFiles, usePostgres } from '../../kit/postgres/repeat-on-postgres.ts'

describe.skipIf(!hasPostgres)(`the coordinator on PostgreSQL${NEEDS_POSTGRES}`, () => {
  usePostgres()
  repeatTestFiles(['reconciler/*'])
})
