import { DroverError } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import * as z from 'zod'
import { type ClaimWorkload, isCronJob } from '../../core/volumes/claim-workloads.ts'
import { STOPPED_LABEL, STOPPED_QUERY } from '../../core/volumes/claims.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { readObject } from '../../host/read/kube-objects.ts'
import { listWorkloads, workloadPathOf } from '../../host/read/scalable-workloads.ts'
import type { StepModule } from '../shared/step.ts'
import { changeObject } from './admin-api.ts'

const ManagersSchema = z.object({
  metadata: z.object({
    managedFields: z.array(z.looseObject({ manager: z.string().default('') })).optional(),
  }),
})

/** Drover's requests had no name before 0.32.0. */
const OWN_MANAGERS: readonly string[] = ['drover', 'unknown']

const listStopped = (host: HostReader) => listWorkloads(host, { query: STOPPED_QUERY })

/** Drover then gives up the field, because a Helm upgrade that changes it would conflict with Drover. */
const start = async (host: HostWriter, workload: ClaimWorkload): Promise<void> => {
  const { metadata, spec } = workload
  const path = workloadPathOf(workload)
  const started = isCronJob(workload)
    ? { suspend: false }
    : { replicas: Number(metadata.labels[STOPPED_LABEL]) || 1 }
  // Keep the current replica count if the workload has been scaled up in the meantime.
  if (spec.replicas === 0) await changeObject(host, { method: 'PATCH', path, body: { spec: started } })
  const managedFields = (await readObject(host, path, ManagersSchema))?.metadata.managedFields?.filter(
    ({ manager }) => !OWN_MANAGERS.includes(manager),
  )
  await changeObject(host, {
    method: 'PATCH',
    path,
    body: { metadata: { labels: { [STOPPED_LABEL]: null }, managedFields } },
  })
}

export const workloadStartStep: StepModule<'workload.start'> = {
  check: async (host) =>
    (await listStopped(host)).length === 0
      ? { is: 'satisfied', message: 'no workload is stopped' }
      : { is: 'needed', message: 'workloads are stopped' },
  apply: async (host) => {
    for (const workload of await listStopped(host)) await start(host, workload)
    return null
  },
  verify: async (host) => {
    const [left] = await listStopped(host)
    if (left === undefined) return {}
    throw new DroverError('volume.workload', `${claimNameOf(left.metadata)} is still stopped`)
  },
  undo: 'nothing-to-undo',
}
