// Test files share a worker process. This undoes what a file has faked, even if it failed before its own
// clean-up, so that the next file doesn't fail with it.
import { flushCompileCache } from 'node:module'
import { afterAll, vi } from 'vitest'

const env = { ...process.env }

afterAll(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  vi.unstubAllGlobals()
  for (const name of Object.keys(process.env)) if (!(name in env)) Reflect.deleteProperty(process.env, name)
  Object.assign(process.env, env)
  // Lets the other workers and child processes use what this one has compiled.
  flushCompileCache()
})
