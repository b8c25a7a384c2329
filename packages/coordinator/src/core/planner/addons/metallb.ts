import { ADDON_CHARTS } from '@drover/protocol'
import { helmChartFile, dependentObjectsFile } from './chart.ts'
import type { AddonRenderer } from '../desired-state/addon-file.ts'

const NAMESPACE = ADDON_CHARTS.metallb.space

/** Limits announcements to the node interfaces. By default MetalLB answers on all of a host's interfaces. */
const interfacesOf = (nodes: readonly { readonly iface: string }[]): string[] =>
  [...new Set(nodes.map(({ iface }) => iface))].toSorted()

/** Renders MetalLB, which gives Services addresses on the LAN. */
export const renderMetallb: AddonRenderer = (addon, { resolved }) => [
  helmChartFile(addon, ADDON_CHARTS.metallb),
  ...(addon.pool === undefined
    ? []
    : [
        dependentObjectsFile(
          addon,
          'pool',
          {
            apiVersion: 'metallb.io/v1beta1',
            kind: 'IPAddressPool',
            metadata: { name: 'drover', namespace: NAMESPACE },
            // Some clients drop packets for addresses that end in .0 or .255, and in a /24 those aren't hosts.
            spec: { addresses: addon.pool, ...(addon.resolved.revision >= 1 && { avoidBuggyIPs: true }) },
          },
          {
            apiVersion: 'metallb.io/v1beta1',
            kind: 'L2Advertisement',
            metadata: { name: 'drover', namespace: NAMESPACE },
            spec: { ipAddressPools: ['drover'], interfaces: interfacesOf(Object.values(resolved.node)) },
          },
        ),
      ]),
]
