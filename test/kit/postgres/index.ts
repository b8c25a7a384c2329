export { hasPostgres, startPostgres, type TestPostgres } from './server.ts'
