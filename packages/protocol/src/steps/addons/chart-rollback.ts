import * as z from 'zod'
import { ClusterNameSchema, NameSchema, Sha256Schema } from '../../base/ids.ts'
import { manifestPath } from '../../k3s/manifest.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

export const chartRollbackStep = defineStep({
  kind: 'chart.rollback',
  summary:
    "Replaces the manifest of a chart that didn't become ready with the server's copy of the last one that worked.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      name: NameSchema.describe('the add-on'),
      sha256: Sha256Schema.describe('the manifest to replace; any other is left alone'),
      why: z.string().max(400).describe('what was wrong with it, which the server reports from then on'),
    }),
  class: () => 'prepare',
  describe: ({ name }) => createMessage('step.chart.rollback', { name }),
  touches: ({ name }) => [{ what: 'file', name: manifestPath(name), how: 'changed' }],
  // Plans assume that charts become ready, so none predicts this step.
  effect: () => ({}),
  undo: { irreversible: createMessage('step.chart.rollback.irreversible') },
  example: { cluster: EXAMPLE_CLUSTER, name: 'metallb', sha256: 'a'.repeat(64), why: 'ImagePullBackOff' },
})
