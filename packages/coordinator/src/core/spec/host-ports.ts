import type { AddonSpec, ClusterSpec } from '@drover/protocol'
import { knownAddon } from './known-addons.ts'
import type { HostPort } from './manifest-ports.ts'
import { approvedManifest } from './manifest-summary.ts'
import { disabledIn } from './options.ts'

const WEB = ['tcp/80', 'tcp/443']

const ofManifest = ({ name, manifest = '' }: AddonSpec, hasServiceLb: boolean): readonly HostPort[] =>
  approvedManifest(manifest)
    .ports.filter(({ isService }) => hasServiceLb || !isService)
    .map(({ by, port, isEverywhere }) => ({ by: `${by} of add-on ${name}`, port, isEverywhere }))

/** Chart values in the spec may move a chart to other ports or hosts. */
const ofChart = (addon: AddonSpec, hasMetallb: boolean): readonly HostPort[] =>
  [
    ...(knownAddon(addon)?.ports ?? []).map(({ proto, port }) => `${proto}/${String(port)}`),
    ...(addon.name === 'traefik' && !hasMetallb ? WEB : []),
  ].map((port) => ({ by: `add-on ${addon.name}`, port, isEverywhere: addon.values === undefined }))

/** Returns the host ports used by a spec's add-ons and by k3s's bundled Traefik. */
export const hostPortsIn = (spec: ClusterSpec): readonly HostPort[] => {
  const { addons = [] } = spec
  const off = disabledIn(spec)
  const [hasServiceLb, hasMetallb] = [
    !off.includes('servicelb'),
    addons.some(({ name }) => name === 'metallb'),
  ]
  const own = hasServiceLb && !off.includes('traefik') ? WEB : []
  return [
    // A HelmChartConfig may have changed these ports.
    ...own.map((port) => ({ by: "k3s's own Traefik", port, isEverywhere: false })),
    ...addons.flatMap((addon) =>
      addon.manifest === undefined ? ofChart(addon, hasMetallb) : ofManifest(addon, hasServiceLb),
    ),
  ]
}
