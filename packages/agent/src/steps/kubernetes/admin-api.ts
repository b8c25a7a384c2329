import { DroverError } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { ADMIN_IDENTITY, type KubeChange } from '../../host/kube.ts'
import type { LoopbackResponse } from '../../host/loopback.ts'

const StatusSchema = z.object({ message: z.string() })

export const apiError = (request: string, response: LoopbackResponse | null): DroverError => {
  if (response === null) return new DroverError('step.tool', "the Kubernetes API doesn't answer")
  const reason = parseJsonAs(StatusSchema, response.body)?.message ?? `HTTP ${String(response.status)}`
  return new DroverError('step.tool', `the Kubernetes API refused ${request}: ${reason.slice(0, 300)}`)
}

/** Reads an object or a list as the cluster admin. Returns null if it doesn't exist. */
export const readObject = async <T>(
  host: HostReader,
  path: `/${string}`,
  schema: z.ZodType<T>,
): Promise<T | null> => {
  const response = await host.kube.get(ADMIN_IDENTITY, path)
  if (response?.status === 404) return null
  const value = response?.status === 200 ? parseJsonAs(schema, response.body) : null
  if (value === null) throw apiError(`GET ${path}`, response)
  return value
}

/** For each method, the HTTP status that means that the change has already been made. */
const ALREADY_DONE = { POST: 409, PUT: null, PATCH: null, DELETE: 404 } as const

/** Changes an object as the cluster admin. Creating one that exists, or deleting a missing one, succeeds. */
export const changeObject = async (host: HostWriter, change: KubeChange): Promise<void> => {
  const response = await host.kube.change(change)
  if (response === null || (response.status >= 300 && response.status !== ALREADY_DONE[change.method]))
    throw apiError(`${change.method} ${change.path}`, response)
}
