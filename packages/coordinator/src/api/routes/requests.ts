import { DroverError } from '@drover/protocol'
import { toRequestResponse } from '../../operations/requests/requests.ts'
import { readRequest } from '../../store/requests.ts'
import type { Handlers } from '../types.ts'

/** Reads a one-off request, such as for a snapshot or kubeconfig, even after it has ended. */
export const requestHandlers: Handlers<'request'> = {
  'request.read': async ({ db }, { params }) => {
    const row = await readRequest(db, params.id)
    if (row === null) throw new DroverError('resource.unknown', `there is no request ${params.id}`)
    return toRequestResponse(row)
  },
}
