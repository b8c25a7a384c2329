import { lookup } from 'node:dns/promises'
import { hostname } from 'node:os'
import type { HostTraits } from '@drover/protocol'
import type { CollectorContext } from '../collector.ts'
import { existingPaths } from '../existing-paths.ts'
import { hasK3sSelinuxPolicy, readSelinuxMode } from '../../host/read/selinux.ts'

export const readSelinux = async ({
  host,
}: CollectorContext): Promise<NonNullable<HostTraits['selinux']>> => ({
  enforcing: (await readSelinuxMode(host)) === 'enforcing',
  policy: await hasK3sSelinuxPolicy(host),
})

export const readNmCloudSetupUnits = async ({ host }: CollectorContext): Promise<string[]> => {
  const names = ['nm-cloud-setup.service', 'nm-cloud-setup.timer']
  const units = await Promise.all(names.map((name) => host.units.state(name)))
  return names.filter((_, at) => units[at]?.enabled === true || units[at]?.active === 'active')
}

export const readHostname = async (): Promise<NonNullable<HostTraits['hostname']>> => {
  const name = hostname()
  const resolves = await lookup(name).then(
    () => true,
    () => false,
  )
  return { name: name.slice(0, 253), resolves }
}

/** Paths that indicate another Kubernetes distribution. */
const OTHER_KUBERNETES_PATHS = [
  '/etc/kubernetes/kubelet.conf',
  '/var/lib/rancher/rke2/agent',
  '/var/lib/k0s',
  '/var/snap/microk8s/current',
]

export const findOtherKubernetesInstalls = async (): Promise<string[]> => [
  ...(await existingPaths(OTHER_KUBERNETES_PATHS)),
]
