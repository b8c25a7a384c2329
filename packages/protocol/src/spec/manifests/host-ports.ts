import type { AddonSpec } from '../../resources/addon-spec.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { knownAddon } from '../known-addons.ts'
import type { HostPort } from './manifest-ports.ts'
import { summarizeApprovedManifest } from './manifest-summary.ts'
import { disabledComponentsOf } from '../options/options.ts'

const WEB_PORTS = ['tcp/80', 'tcp/443']

const manifestHostPorts = ({ name, manifest = '' }: AddonSpec, hasServiceLb: boolean): readonly HostPort[] =>
  summarizeApprovedManifest(manifest)
    .ports.filter(({ isService }) => hasServiceLb || !isService)
    .map(({ by, port, isEverywhere }) => ({ by: `${by} of add-on ${name}`, port, isEverywhere }))

/**
 * Returns the host ports of a built-in add-on. `isEverywhere` is false if the spec sets chart values, because
 * those may change the ports or hosts.
 */
const chartHostPorts = (addon: AddonSpec, hasMetallb: boolean): readonly HostPort[] =>
  [
    ...(knownAddon(addon)?.ports ?? []).map(({ proto, port }) => `${proto}/${String(port)}`),
    ...(addon.name === 'traefik' && !hasMetallb ? WEB_PORTS : []),
  ].map((port) => ({ by: `add-on ${addon.name}`, port, isEverywhere: addon.values === undefined }))

/** Returns the host ports used by a spec's add-ons and by k3s's bundled Traefik. */
export const hostPortsIn = (spec: ClusterSpec): readonly HostPort[] => {
  const { addons = [] } = spec
  const disabled = disabledComponentsOf(spec)
  const [hasServiceLb, hasMetallb] = [
    !disabled.includes('servicelb'),
    addons.some(({ name }) => name === 'metallb'),
  ]
  const own = hasServiceLb && !disabled.includes('traefik') ? WEB_PORTS : []
  return [
    // Not certain to be in use on every host, because a HelmChartConfig may have changed these ports.
    ...own.map((port) => ({ by: "k3s's own Traefik", port, isEverywhere: false })),
    ...addons.flatMap((addon) =>
      addon.manifest === undefined
        ? chartHostPorts(addon, hasMetallb)
        : manifestHostPorts(addon, hasServiceLb),
    ),
  ]
}
