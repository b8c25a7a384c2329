import * as z from 'zod'
import { ClusterNameSchema, NameSchema, Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'
import { markDone } from '../volumes/volume-backups.ts'

export const volumeKeepStep = defineStep({
  kind: 'volume.keep',
  summary:
    "Annotates the PVCs of an add-on's charts, and the objects that they would be deleted with, so that Helm keeps them if a change stops rendering them.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      name: NameSchema.describe('the manifest that has the HelmCharts'),
      manifest: Sha256Schema.describe('the version of it that is about to be written'),
      discarded: z
        .array(z.string().max(317))
        .describe('the PVCs that Helm may delete, as NAMESPACE/NAME; they lose the annotation'),
    }),
  class: () => 'prepare',
  approvalIdentity: (params) => [params],
  describe: ({ name }) => createMessage('step.volume.keep', { name }),
  touches: () => [],
  effect: markDone('volume.keep'),
  undo: { irreversible: createMessage('step.volume.keep.irreversible') },
  example: { cluster: EXAMPLE_CLUSTER, name: 'shop', manifest: 'a'.repeat(64), discarded: [] },
})
