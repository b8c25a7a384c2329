import { DroverError, errorMessageOf } from '@drover/protocol'
import { type DueObject, objectsOfPass } from '../../core/namespaces/restore-order.ts'
import {
  type ApiObject,
  ApiObjectSchema,
  isUnfinished,
  partOf,
  pathOf,
  RESTORING_LABEL,
} from '../../core/namespaces/saved-object.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { apiError, readObject } from '../../host/read/kube-objects.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { readExport, writeExport } from './export-file.ts'

type Context = StepContext<'namespace.restore'>

const MAX_SHOWN_REFUSALS = 3

const nameOf = ({ resource, object }: DueObject): string => `${resource.kind} ${object.metadata.name}`

const readLive = (host: HostReader, due: DueObject): Promise<ApiObject | null> =>
  readObject(host, pathOf(due), ApiObjectSchema)

/** Kubernetes creates this account with each namespace, so it is there before the saved one can be. */
const isBlankDefaultAccount = (due: DueObject, live: ApiObject): boolean =>
  nameOf(due) === 'ServiceAccount default' &&
  live.metadata.managedFields === undefined &&
  (due.object.metadata.managedFields ?? []).length > 0

const isDone = (due: DueObject, live: ApiObject | null): boolean =>
  live !== null && (due.isHeld || !isUnfinished(live)) && !isBlankDefaultAccount(due, live)

const listDue = async (host: HostReader, context: Context): Promise<readonly DueObject[]> => {
  const left: DueObject[] = []
  for (const due of objectsOfPass(await readExport(host, context), context.params))
    if (!isDone(due, await readLive(host, due))) left.push(due)
  return left
}

const markedObjectOf = ({ object, isHeld }: DueObject): object => {
  const { managedFields: _managers, labels, ...metadata } = object.metadata
  return {
    ...object,
    ...(isHeld && { spec: { ...partOf(object, 'spec'), replicas: 0 } }),
    metadata: { ...metadata, labels: { ...labels, [RESTORING_LABEL]: 'true' } },
  }
}

/** Returns why the API has refused the object, or null. Its reason might quote a Secret's data. */
const create = async (host: HostWriter, due: DueObject): Promise<string | null> => {
  const { path, name } = due.resource
  const response = await host.kube.change({ method: 'POST', path, body: markedObjectOf(due) })
  if (response === null) throw apiError(`POST ${path}`, response)
  if (response.status < 300 || response.status === 409) return null
  return errorMessageOf(apiError(nameOf(due), name === 'secrets' ? { ...response, body: '' } : response))
}

/**
 * A request takes over every field that it changes, and Helm's next upgrade would conflict with Drover. So
 * the managers are set last. One empty entry stands for none.
 */
const finish = async (host: HostWriter, due: DueObject, live: ApiObject): Promise<void> => {
  const patch = (body: object): Promise<void> =>
    changeObject(host, { method: 'PATCH', path: pathOf(due), body })
  const { replicas } = partOf(due.object, 'spec')
  const { managedFields = [] } = due.object.metadata
  if (isBlankDefaultAccount(due, live)) await patch(markedObjectOf(due))
  if (partOf(live, 'spec')['replicas'] === 0) await patch({ spec: { replicas } })
  const labels = { [RESTORING_LABEL]: null }
  await patch({ metadata: { labels, managedFields: managedFields.length > 0 ? managedFields : [{}] } })
}

/** One object that is refused doesn't keep the others away. */
const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { params, order, reportProgress } = context
  const refusals: string[] = []
  for (const due of await listDue(host, context)) {
    reportProgress(`creating ${due.resource.name}`)
    const refusal = (await readLive(host, due)) === null ? await create(host, due) : null
    if (refusal !== null) refusals.push(refusal)
    const live = await readLive(host, due)
    if (live !== null && !isDone(due, live)) await finish(host, due, live)
  }
  if (refusals.length > 0)
    throw new DroverError(
      'namespace.objects',
      `${String(refusals.length)} of the objects in ${params.namespace} can't be created: ${refusals.slice(0, MAX_SHOWN_REFUSALS).join('; ')}. ` +
        `Fix the cause, or create them yourself, and run drover retry ${String(order.run)}`,
    )
  // A short Job may be gone again before `verify`, and mustn't run twice. This also drops the Secrets.
  if (params.pass === 'final') await writeExport(host, context, [])
  return null
}

export const namespaceRestoreStep: StepModule<'namespace.restore'> = {
  check: async (host, context) => {
    const left = await (context.params.pass === 'final' ? readExport : listDue)(host, context)
    return left.length === 0
      ? { is: 'satisfied', message: 'the objects exist' }
      : { is: 'needed', message: 'objects are missing' }
  },
  apply,
  verify: async (host, context) => {
    const [left] = await listDue(host, context)
    if (left === undefined) return {}
    throw new DroverError('namespace.objects', `${nameOf(left)} has disappeared again`)
  },
  undo: 'irreversible',
}
