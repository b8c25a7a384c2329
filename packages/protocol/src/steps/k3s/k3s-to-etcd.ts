import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { K3sConfigSchema, renderK3sConfig } from '../../k3s/config.ts'
import { K3S_LAYOUT, sqliteRollbackPath } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/** Migrates a server from SQLite to etcd, keeping a rollback copy. k3s itself moves the data when it starts. */
export const k3sToEtcdStep = defineStep({
  kind: 'k3s.to-etcd',
  summary:
    'Stops k3s, copies its SQLite datastore, writes the settings for etcd, starts k3s so that it moves the objects, and compares their number; if anything fails, goes back to the copy.',
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      config: K3sConfigSchema.describe('the settings of the server on etcd'),
    }),
  result: () =>
    z.strictObject({
      seconds: z
        .int()
        .min(0)
        .describe('from stopping k3s until its API responded again; 0 if an earlier attempt did the move'),
      objects: z.int().min(0).describe('how many objects were compared'),
      resources: z.int().min(0).describe('how many kinds of objects'),
      copy: z.string().describe('where the copy from before is'),
    }),
  class: () => 'disrupt',
  describe: (params) => createMessage('step.k3s.to-etcd', { cluster: params.cluster }),
  touches: (params) => [
    { what: 'unit', name: 'k3s.service', how: 'changed' },
    { what: 'file', name: sqliteRollbackPath(params.incarnation), how: 'made' },
    { what: 'file', name: K3S_LAYOUT.dropIn, how: 'changed' },
    { what: 'file', name: `${K3S_LAYOUT.data}/server/db/state.db`, how: 'removed' },
    { what: 'file', name: `${K3S_LAYOUT.data}/server/db/etcd`, how: 'made' },
  ],
  effect: (view, host, { config }) => {
    const k3s = view.hosts[host]?.own.k3s
    const files = view.hosts[host]?.own.config?.files
    return {
      hosts: {
        [host]: {
          config: {
            text: renderK3sConfig(config),
            overridden: {},
            ...(files === undefined ? {} : { files }),
          },
          ...(k3s
            ? { k3s: { ...k3s, state: 'active' as const, current: true, datastore: 'etcd' as const } }
            : {}),
          etcd: 'voter',
          listed: 'voter',
        },
      },
      cluster: { api: 'up' },
    }
  },
  timeout: 1_800_000,
  undo: 'undoes',
  example: {
    cluster: EXAMPLE_CLUSTER,
    incarnation: 1,
    config: {
      'node-name': 'one',
      'node-ip': '10.0.0.11',
      'cluster-init': true,
      'etcd-disable-snapshots': true,
    },
  },
})
