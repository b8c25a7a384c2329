// What k3s requires of a host's kernel, disk, clock and ports. The plan and `drover up` both check these.
import { ETCD_PORTS } from '../k3s/etcd.ts'
import type { UnmetRequirement } from './requirements.ts'

/** k3s's binary unpacks to a few hundred MB, and the kubelet evicts pods on a full disk. */
export const MIN_FREE_DISK_MB = 2_048
/** Beyond this, certificates issued on one host may not be valid yet on another. */
export const MAX_CLOCK_OFFSET_MS = 300_000

/** The ports on which k3s listens, apart from the API's port on loopback. */
export const K3S_LISTENERS = {
  all: ['tcp/10010', 'tcp/10248', 'tcp/10249', 'tcp/10250', 'tcp/10256', 'udp/8472'],
  server: ['tcp/6443', 'tcp/10257', 'tcp/10258', 'tcp/10259'],
  etcd: Object.values(ETCD_PORTS).map((port) => `tcp/${String(port)}`),
} as const

/** The files that configure the kernel command line, best first. Raspberry Pi OS has used two locations. */
export const KERNEL_CMDLINE_FILES = ['/boot/firmware/cmdline.txt', '/boot/cmdline.txt', '/etc/default/grub']

/** ServiceLB gives these to Traefik on every host. */
export const WEB_PORTS: readonly string[] = ['tcp/80', 'tcp/443']

/** k3s exits at startup without these cgroup controllers. */
const CONTROLLERS = ['cpu', 'cpuset', 'memory'] as const

/**
 * A Raspberry Pi reads only the first line of its file, which Windows may have edited. Only its kernel has
 * `cgroup_enable`; on others, a controller is off because an option has disabled it.
 */
const enableControllerCommand = (controller: string, file = '/etc/default/grub'): string => {
  const kernelArgs = `${controller === 'memory' ? 'cgroup_memory=1 ' : ''}cgroup_enable=${controller}`
  return file.endsWith('cmdline.txt')
    ? `sudo sed -i '1 { /${kernelArgs}$/! s/\\s*$/ ${kernelArgs}/ }' ${file}`
    : `sudo sed -i 's/cgroup_disable=${controller}\\b//; /${kernelArgs} /! s/^GRUB_CMDLINE_LINUX="/&${kernelArgs} /' ${file} && sudo update-grub`
}

export const unmetControllers = (
  enabled: readonly string[],
  cmdlineFile: string | undefined,
): readonly UnmetRequirement[] =>
  CONTROLLERS.filter((name) => !enabled.includes(name)).map((missing) => ({
    code: 'finding.controllers',
    args: { missing, command: enableControllerCommand(missing, cmdlineFile) },
  }))

/** Kernel modules that pods need, whether built in, loaded or loadable. */
const MODULES = ['overlay', 'br_netfilter', 'nf_conntrack', 'xt_comment']
/** iptables works with either the legacy or the nftables kernel modules. */
const TABLES = [['iptable_nat'], ['nf_tables', 'nft_compat']]
export const KERNEL_MODULES: readonly string[] = [...MODULES, ...TABLES.flat()]

export const unmetModules = (
  isMissing: (name: string) => boolean,
  ofPodNetwork: readonly string[],
): readonly UnmetRequirement[] => {
  const missing = [
    ...[...MODULES, ...ofPodNetwork].filter(isMissing),
    ...(TABLES.every((names) => names.some(isMissing)) ? ['iptable_nat'] : []),
  ]
  return missing.length === 0 ? [] : [{ code: 'finding.modules', args: { missing: missing.join(', ') } }]
}

/** The uninstall command of each other Kubernetes distribution, by the path that reveals it. */
export const OTHER_KUBERNETES: ReadonlyMap<string, string> = new Map([
  ['/etc/kubernetes/kubelet.conf', 'sudo kubeadm reset'],
  ['/var/lib/rancher/rke2/agent', 'sudo rke2-uninstall.sh'],
  ['/var/lib/k0s', 'sudo k0s reset'],
  ['/var/snap/microk8s/current', 'sudo snap remove --purge microk8s'],
])

export const otherKubernetesAt = (what: string): UnmetRequirement => ({
  code: 'finding.other-kubernetes',
  args: { what, command: OTHER_KUBERNETES.get(what) ?? 'its own uninstaller' },
})
