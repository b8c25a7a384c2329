import * as z from 'zod'
import { ClusterNameSchema, NameSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

export const chartRestartStep = defineStep({
  kind: 'chart.restart',
  summary:
    "Deletes an add-on's failed Helm job and Helm's records of failed revisions, so that k3s runs the job again. The chart's objects stay.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      name: NameSchema.describe('the add-on'),
      job: z.string().max(64).describe('the UID of the job; a newer job is left alone'),
    }),
  class: () => 'prepare',
  describe: ({ name }) => createMessage('step.chart.restart', { name }),
  touches: () => [],
  effect: (view, _host, { name }) => ({
    hosts: Object.fromEntries(
      Object.entries(view.hosts).flatMap(([id, { own }]) => {
        const status = own.manifests[name]
        if (status?.chart?.failed === undefined) return []
        const { chart: _chart, ...rest } = status
        return [[id, { manifests: { ...own.manifests, [name]: rest } }]]
      }),
    ),
  }),
  undo: { irreversible: createMessage('step.chart.restart.irreversible') },
  example: { cluster: EXAMPLE_CLUSTER, name: 'metallb', job: '6c1f1f0e' },
})
