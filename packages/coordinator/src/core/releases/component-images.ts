// Chooses the images of k3s's packaged components that a host pulls ahead of an upgrade.
import type { PlannerInput } from '@drover/protocol'
import { disabledComponentsOf, k3sOptionsFor, packagedChartsOf } from '@drover/protocol/spec'
import type { Member } from '../planner/cluster-state/members.ts'
import { optionsOfHost } from '../planner/desired-state/host-status.ts'
import { blockingTaintsOn } from '../planner/upgrade/takes-pods.ts'

/** The component of each repository in a release's `k3s-images.txt`, by its name in `disable`. */
const COMPONENTS: ReadonlyMap<string, string> = new Map([
  ['mirrored-pause', 'pause'],
  ['mirrored-coredns-coredns', 'coredns'],
  ['mirrored-library-traefik', 'traefik'],
  ['mirrored-metrics-server', 'metrics-server'],
  ['local-path-provisioner', 'local-storage'],
  ['mirrored-library-busybox', 'local-storage'],
  ['klipper-lb', 'servicelb'],
  ['klipper-helm', 'helm'],
])

const TOLERATED_TAINT = /^(?:CriticalAddonsOnly|node-role\.kubernetes\.io\/control-plane)(?:=|$)/

const canRun = (input: PlannerInput, member: Member, component: string): boolean => {
  const { spec } = input
  const disabled = disabledComponentsOf(spec).flatMap((item) => item.split(','))
  const hasHelm = k3sOptionsFor(spec, 'server')['disable-helm-controller'] !== true
  const hasTraefik = hasHelm && !disabled.includes('traefik')
  const hasCharts = spec.addons !== undefined || packagedChartsOf(spec).length > 0
  const taints = blockingTaintsOn(input, member)
  if (component === 'pause') return optionsOfHost(input, member)['pause-image'] === undefined
  if (component === 'helm') return taints.length === 0 && hasHelm && hasCharts
  const isEnabled = component === 'traefik' ? hasTraefik : !disabled.includes(component)
  return isEnabled && taints.every((taint) => TOLERATED_TAINT.test(taint))
}

/** Returns those of the images whose pods can run on the member, under the names that its kubelet will use. */
export const imagesToPull = (input: PlannerInput, member: Member, images: readonly string[]): string[] => {
  if (optionsOfHost(input, member)['disable-agent'] === true) return []
  const registry = k3sOptionsFor(input.spec, 'server')['system-default-registry']
  return [...COMPONENTS]
    .filter(([, component]) => canRun(input, member, component))
    .flatMap(([repository]) => images.find((image) => image.includes(`/${repository}:`)) ?? [])
    .map((image) => (registry ? `${String(registry)}${image.slice(image.indexOf('/'))}` : image))
}
