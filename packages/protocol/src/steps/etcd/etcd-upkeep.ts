// The steps of an etcd defragmentation. They never appear in a plan, but a run doesn't change a server while
// `etcd.defrag` is in progress.
import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { K3S_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

const mb = () => z.int().min(0)

const commonParams = () => ({
  cluster: ClusterNameSchema,
  incarnation: z.int().min(1),
  full: z.boolean().describe('etcd refuses writes, so k3s may keep restarting, and the step waits for it'),
})

const EXAMPLE = { cluster: EXAMPLE_CLUSTER, incarnation: 1, full: false }

const commonStepFields = {
  // Steps that free space in a full etcd must not wait behind a step that needs the Kubernetes API.
  queue: ({ full }: { readonly full: boolean }) => (full ? 'urgent' : 'main'),
  touches: () => [
    { what: 'file', name: `${K3S_LAYOUT.data}/server/db/etcd/member/snap/db`, how: 'changed' } as const,
  ],
  timeout: 900_000,
  undo: { irreversible: createMessage('step.etcd.compact.irreversible') },
} as const

export const etcdCompactStep = defineStep({
  ...commonStepFields,
  kind: 'etcd.compact',
  summary:
    'Discards the history of all etcd members up to the current revision, and tells the API servers so.',
  params: () => z.strictObject(commonParams()),
  result: () => z.strictObject({ revision: z.int().min(0), usedMb: mb() }),
  class: () => 'prepare',
  describe: () => createMessage('step.etcd.compact'),
  example: EXAMPLE,
})

export const etcdDefragStep = defineStep({
  ...commonStepFields,
  kind: 'etcd.defrag',
  summary:
    "Rewrites the database of the host's etcd member without its free pages, if that gains enough. The member doesn't respond meanwhile.",
  params: () =>
    z.strictObject({
      ...commonParams(),
      compacted: z
        .strictObject({ revision: z.int().min(0), usedMb: mb() })
        .optional()
        .describe('the result of etcd.compact, which this member may still be applying'),
    }),
  result: () =>
    z.strictObject({
      sizeBeforeMb: mb(),
      sizeMb: mb(),
      quotaMb: mb(),
      alarm: z.boolean().describe('etcd has a NOSPACE alarm'),
    }),
  class: () => 'disrupt',
  describe: () => createMessage('step.etcd.defrag'),
  example: EXAMPLE,
})

export const etcdDisarmStep = defineStep({
  ...commonStepFields,
  kind: 'etcd.disarm',
  summary: 'Clears the NOSPACE alarms of all etcd members, and checks that etcd accepts a write.',
  params: () =>
    z.strictObject({
      ...commonParams(),
      revision: z.int().min(0).describe("the compacted revision, which a full etcd couldn't record"),
    }),
  class: () => 'prepare',
  describe: () => createMessage('step.etcd.disarm'),
  example: { ...EXAMPLE, full: true, revision: 7 },
})
