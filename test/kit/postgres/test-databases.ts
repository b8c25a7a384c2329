// With DROVER_TEST_DATABASE=postgres, `useTestDatabase` and the test coordinator use a throw-away PostgreSQL.
import { connectPostgres } from '../../../packages/coordinator/src/store/postgres/open.ts'
import { createDatabaseBeside, queryAsAdmin, startPostgres, type TestPostgres } from './server.ts'

const TEMPLATE_VARIABLE = 'DROVER_TEST_POSTGRES_TEMPLATE'

const templateUrl = (): string => process.env[TEMPLATE_VARIABLE] ?? ''
const nameOf = (url: string): string => url.slice(url.lastIndexOf('/') + 1)

export const isOnPostgres = (): boolean => process.env['DROVER_TEST_DATABASE'] === 'postgres'

export const hasTestServer = (): boolean => templateUrl() !== ''

/** Starts a server, on which this process and its children create their test databases until it is stopped. */
export const startTestServer = async (): Promise<TestPostgres> => {
  const server = await startPostgres()
  const before = templateUrl()
  const template = await server.createDatabase()
  await (await connectPostgres(template)).close()
  process.env[TEMPLATE_VARIABLE] = template
  const stop = async (): Promise<void> => {
    process.env[TEMPLATE_VARIABLE] = before
    await server.stop()
  }
  return { ...server, stop }
}

/** Creates a database with Drover's tables, and returns its URL. */
export const createTestDatabase = (): Promise<string> =>
  createDatabaseBeside(templateUrl(), `template ${nameOf(templateUrl())}`)

export const dropTestDatabase = async (url: string): Promise<void> => {
  await queryAsAdmin(url.replace(/\w+$/, 'postgres'), `drop database if exists ${nameOf(url)} with (force)`)
}
