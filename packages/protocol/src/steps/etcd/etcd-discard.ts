import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { K3S_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/** Stops a server that has lost its etcd data, so that its member can be removed before it joins again. */
export const etcdDiscardStep = defineStep({
  kind: 'etcd.discard',
  summary:
    'Stops and disables k3s on a server whose etcd data is gone, and moves what is left of that data to a rollback copy; pods and volumes stay. Refuses while the host has a datastore.',
  params: () => z.strictObject({ cluster: ClusterNameSchema, incarnation: z.int().min(1) }),
  class: () => 'membership',
  describe: () => createMessage('step.etcd.discard'),
  touches: () => [
    { what: 'unit', name: 'k3s.service', how: 'changed' },
    { what: 'file', name: `${K3S_LAYOUT.data}/server/db/etcd`, how: 'removed' },
  ],
  effect: (view, host) => {
    const own = view.hosts[host]?.own
    const stopped = own?.k3s ? { k3s: { ...own.k3s, state: 'stopped' as const } } : {}
    return { hosts: { [host]: { ...stopped, etcd: 'none', drift: { ...own?.drift, datastore: 'missing' } } } }
  },
  timeout: 300_000,
  undo: { irreversible: createMessage('step.etcd.discard.irreversible') },
  example: { cluster: EXAMPLE_CLUSTER, incarnation: 1 },
})
