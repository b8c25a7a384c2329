import { CHARTS } from '@drover/protocol'
import { chartPart, usersPart } from './chart.ts'
import type { Render } from './part.ts'

const SPACE = CHARTS.metallb.space

/** Limits announcements to the node interfaces. By default MetalLB answers on all of a host's interfaces. */
const interfacesOf = (nodes: readonly { readonly iface: string }[]): string[] =>
  [...new Set(nodes.map(({ iface }) => iface))].toSorted()

/** Renders MetalLB, which gives Services addresses on the LAN. */
export const renderMetallb: Render = (addon, { settled }) => [
  chartPart(addon, CHARTS.metallb),
  ...(addon.pool === undefined
    ? []
    : [
        usersPart(
          addon,
          'pool',
          {
            apiVersion: 'metallb.io/v1beta1',
            kind: 'IPAddressPool',
            metadata: { name: 'drover', namespace: SPACE },
            spec: { addresses: addon.pool },
          },
          {
            apiVersion: 'metallb.io/v1beta1',
            kind: 'L2Advertisement',
            metadata: { name: 'drover', namespace: SPACE },
            spec: { ipAddressPools: ['drover'], interfaces: interfacesOf(Object.values(settled.node)) },
          },
        ),
      ]),
]
