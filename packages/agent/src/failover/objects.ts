import type { HostWriter } from '../host/host.ts'
import { apiError } from '../host/read/kube-objects.ts'

/**
 * Sends a merge patch that names a resourceVersion. Resolves with false if there is no patch, or if the
 * object has changed or gone since it was read, as it has when another server was faster.
 */
export const patchUnlessChanged = async (
  host: HostWriter,
  path: `/${string}`,
  body: object | null,
): Promise<boolean> => {
  if (body === null) return false
  const response = await host.kube.change({ method: 'PATCH', path, body })
  if (response?.status === 404 || response?.status === 409) return false
  if (response?.status !== 200) throw apiError(`PATCH ${path}`, response)
  return true
}
