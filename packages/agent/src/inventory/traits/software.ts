import { lookup } from 'node:dns/promises'
import { hostname } from 'node:os'
import type { HostTraits } from '@drover/protocol'
import type { CollectorContext } from '../collector.ts'
import { existingPaths } from '../existing-paths.ts'
import { readText } from '../read-text.ts'

/** The locations of k3s's SELinux policy: the packaged file, and the module store of each distribution family. */
const SELINUX_POLICY_PATHS = [
  '/usr/share/selinux/packages/k3s.pp',
  ...['/var/lib/selinux', '/etc/selinux'].flatMap((store) =>
    ['100', '200', '400'].map((priority) => `${store}/targeted/active/modules/${priority}/k3s`),
  ),
]

export const readSelinux = async (): Promise<NonNullable<HostTraits['selinux']>> => ({
  enforcing: (await readText('/sys/fs/selinux/enforce', 8))?.trim() === '1',
  policy: (await existingPaths(SELINUX_POLICY_PATHS)).size > 0,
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
