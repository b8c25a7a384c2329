import { hasTestServer, startTestServer } from './test-databases.ts'

/** Vitest calls this for each project. They all share the first one's server. */
export const setup = async (): Promise<() => Promise<void>> =>
  hasTestServer() ? async () => undefined : (await startTestServer()).stop
