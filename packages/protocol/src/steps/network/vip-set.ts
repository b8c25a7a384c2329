import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { DROVER_LAYOUT } from '../../k3s/paths.ts'
import { serializeVipConfig, VIP_SETTINGS, VipConfigSchema } from '../../k3s/vip.ts'
import { DEFAULT_OWN_FACTS } from '../../facts/index.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/** Configures or removes the virtual IP service on a server. */
export const vipSetStep = defineStep({
  kind: 'vip.set',
  summary: `Has keepalived, in a service of Drover's own (${VIP_SETTINGS.unit}), keep the shared address on one of the servers whose API answers; without an address it removes that service, and the address from the interface.`,
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      vip: VipConfigSchema.nullable().describe('null: this host has no part in it'),
    }),
  result: () => z.strictObject({ address: z.string().nullable().describe('the shared address; null: none') }),
  class: () => 'prepare',
  describe: ({ vip }) =>
    vip === null
      ? createMessage('step.vip.set.none')
      : createMessage('step.vip.set', {
          address: vip.address,
          iface: vip.iface,
          peers: vip.peers.join(', ') || '-',
        }),
  touches: ({ vip }) => {
    const how = vip === null ? 'removed' : 'made'
    return [
      { what: 'unit', name: VIP_SETTINGS.unitFile, how },
      { what: 'file', name: VIP_SETTINGS.config, how },
      { what: 'file', name: DROVER_LAYOUT.vip, how },
    ]
  },
  effect: (view, host, { vip }) => {
    const was = view.hosts[host]?.own.vip ?? DEFAULT_OWN_FACTS.vip
    return {
      hosts: { [host]: { vip: { ...was, text: serializeVipConfig(vip), holds: vip !== null && was.holds } } },
    }
  },
  undo: 'undoes',
  example: {
    cluster: EXAMPLE_CLUSTER,
    vip: { address: '10.0.0.50', iface: 'eth0', self: '10.0.0.11', peers: ['10.0.0.12', '10.0.0.13'] },
  },
})
