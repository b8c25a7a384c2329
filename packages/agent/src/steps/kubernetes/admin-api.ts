import type { HostWriter } from '../../host/host.ts'
import type { KubeChange } from '../../host/kube.ts'
import { apiError } from '../../host/read/kube-objects.ts'

/** For each method, the HTTP status that means that the change has already been made. */
const ALREADY_DONE = { POST: 409, PUT: null, PATCH: null, DELETE: 404 } as const

/** Changes an object as the cluster admin. Creating one that exists, or deleting a missing one, succeeds. */
export const changeObject = async (host: HostWriter, change: KubeChange): Promise<void> => {
  const response = await host.kube.change(change)
  if (response === null || (response.status >= 300 && response.status !== ALREADY_DONE[change.method]))
    throw apiError(`${change.method} ${change.path}`, response)
}
