// Test files share a worker process. This undoes what a file has faked, even if it failed before its own
// clean-up, so that the next file doesn't fail with it.
import { afterAll, vi } from 'vitest'

afterAll(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  vi.unstubAllGlobals()
})
