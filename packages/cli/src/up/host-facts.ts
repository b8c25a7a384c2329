import * as z from 'zod'
import { type HostTraits, tryParseJson } from '@drover/protocol'
import {
  KERNEL_CMDLINE_FILES,
  KERNEL_MODULES,
  OLDEST_SYSTEMD,
  OTHER_KUBERNETES,
  REQUIRED_SYSCTLS,
} from '@drover/protocol/systems'
import type { RemoteShell } from '../ssh/remote-shell.ts'

const CoordinatorConfigSchema = z.object({
  listen: z.object({ host: z.string(), port: z.int() }),
  advertise: z.array(z.url()),
})
export type CoordinatorConfig = z.infer<typeof CoordinatorConfigSchema>

/** What is read from a host before anything is changed. */
export type HostFacts = {
  readonly hostname: string
  /** Identifies the machine. It includes the boot ID, because cloned machines share a machine-id. */
  readonly identity: string
  readonly arch: 'amd64' | 'arm64'
  /** Why Drover can't run on this system. */
  readonly unsupported: readonly string[]
  readonly is32Bit: boolean
  /** The SELinux boolean that Node.js needs, as an argument of `setsebool`, or '' if nothing is missing. */
  readonly selinuxBoolean: string
  readonly container: HostTraits['container']
  /** The version of the ZFS module, or '' without it. */
  readonly zfs: string
  /** 36 for glibc 2.36. Null if the host can't tell. */
  readonly glibcMinor: number | null
  /** The enabled cgroup controllers. Empty if the host can't tell. */
  readonly controllers: readonly string[]
  /** True on cgroup v1, unless a file on the host lets the kubelet run there. */
  readonly isOnCgroupV1: boolean
  readonly cmdlineFile: string | undefined
  readonly missingModules: readonly string[]
  /** Such as `tcp/6443`. */
  readonly usedPorts: readonly string[]
  readonly otherKubernetes: readonly string[]
  /** How far the host's clock is ahead of this machine's. */
  readonly clockOffsetMs: number
  readonly uptimeSeconds: number
  readonly missingTools: readonly string[]
  readonly freeMb: { readonly opt: number; readonly varLib: number }
  /** Addresses with their prefix length. The default route's source is first, and then its interface's. */
  readonly addresses: readonly string[]
  readonly hasDefaultRoute: boolean
  /** The address at which the ssh connection arrived. */
  readonly sshAddress: string
  /** The host's ID at its coordinator, if it is enrolled. */
  readonly hostId: string | null
  readonly hasUnmanagedK3s: boolean
  readonly hasK3sUnit: boolean
  readonly hasCoordinator: boolean
  /** May be left from a coordinator that was uninstalled. */
  readonly coordinatorConfig: CoordinatorConfig | null
}

const SYSCTL_SETTINGS = Object.entries(REQUIRED_SYSCTLS)
  .map(([name, value]) => `${name}=${String(value)}`)
  .join(' ')

const FACTS_SCRIPT = String.raw`
fact() { printf 'fact %s=%s\n' "$1" "$(printf %s "$2" | tr '\n' ' ')"; }
has() { command -v "$1" >/dev/null; }
free_mb() { df -Pk "$1" / | awk 'NR == 2 { print int($4 / 1024) }'; }
addresses() {
  ip -o address show "$@" scope global | awk '$2 !~ /^(cni|flannel|kube-|veth|docker|drover)/ && !/temporary|deprecated/ { print $4 }'
}
locked_sysctls() {
  for setting in ${SYSCTL_SETTINGS}; do
    name=$(echo "$setting" | cut -d= -f1)
    file=/proc/sys/$(echo "$name" | tr . /)
    [ ! -r "$file" ] || [ "$name=$(cat "$file")" = "$setting" ] || (: >>"$file") || echo "$name"
  done
}
existing() { for path; do [ ! -e "$path" ] || echo "$path"; done; }
missing_modules() {
  lists=/lib/modules/$(uname -r)/modules
  [ ! -r "$lists.dep" ] || for name; do
    [ -d "/sys/module/$name" ] || grep -q "/$name\.ko" "$lists.dep" "$lists.builtin" || echo "$name"
  done
}
exec 2>/dev/null
# An installation that an interrupted command began may still be finishing.
[ ! -d /run/systemd/system ] || flock -w 600 /run/systemd/system true
fact os "$(uname -s)"
fact machine "$(uname -m)"
fact hostname "$(uname -n)"
fact identity "$(cat /etc/machine-id /proc/sys/kernel/random/boot_id)"
fact systemd "$([ -d /run/systemd/system ] && echo yes)"
fact systemdVersion "$(systemctl --version | awk 'NR == 1 { print $2 }')"
fact libc "$(! has getconf || getconf GNU_LIBC_VERSION || echo other)"
fact bits "$(getconf LONG_BIT)"
fact zfs "$(cat /sys/module/zfs/version)"
if grep -q 1 /sys/fs/selinux/enforce; then
  ! grep -q ^0 /sys/fs/selinux/booleans/allow_execmem || fact selinuxBoolean allow_execmem=1
  ! grep -q ^1 /sys/fs/selinux/booleans/deny_execmem || fact selinuxBoolean deny_execmem=0
fi
if [ -s /run/systemd/container ]; then
  fact container "$(cat /run/systemd/container)"
  fact kmsg "$( (: </dev/kmsg) && echo yes)"
  fact locked "$(locked_sysctls)"
  fact userNamespace "$(grep -v 4294967295 /proc/self/uid_map)"
  fact gate "$(grep -Rils '^[^#]*KubeletInUserNamespace.*true' /etc/rancher/k3s /etc/systemd/system/k3s* /var/lib/rancher/k3s/agent/etc)"
fi
fact missing "$(for tool in systemd-run curl ip tar sha256sum flock; do has $tool || echo $tool; done; has gzip || has xz || echo gzip)"
fact opt "$(free_mb /opt)"
fact varLib "$(free_mb /var/lib)"
device=$({ ip -4 route show default; ip -6 route show default; } | sed -n 's/.* dev \([^ ]*\).*/\1/p' | head -n 1)
fact device "$device"
source=$(ip -4 route show default | sed -n '1s/.* src \([^ ]*\).*/\1/p')
fact addresses "$(addresses dev "$device" to "$source" primary; addresses dev "$device"; addresses)"
fact hostId "$(grep -o '"nodeId": *"h-[a-z2-7]*"' /var/lib/drover/enrolment.json | head -n 1 | cut -d'"' -f4)"
fact k3s "$([ -e /var/lib/drover/claim.json ] || systemctl list-units --plain --no-legend --state=active,activating 'k3s*.service')"
fact k3sUnit "$(systemctl list-unit-files --no-legend k3s.service k3s-agent.service)"
fact coordinator "$(systemctl cat drover-coordinator.service >/dev/null && echo yes)"
fact config "$(cat /var/lib/drover-coordinator/config.json)"
fact controllers "$(cat /sys/fs/cgroup/cgroup.controllers || awk '$4 == 1 { print $1 }' /proc/cgroups)"
fact cgroupV1 "$([ -e /sys/fs/cgroup/cgroup.controllers ] || grep -REiqs 'fail-?cgroupv1|config(-dir)?=' /etc/rancher/k3s /etc/systemd/system/k3s* /usr/lib/systemd/system/k3s* /var/lib/rancher/k3s/agent/etc || echo yes)"
fact cmdline "$(existing ${KERNEL_CMDLINE_FILES.join(' ')})"
fact modules "$(missing_modules ${KERNEL_MODULES.join(' ')} vxlan)"
fact ports "$(ss -Hltun | awk '{ n = split($5, part, ":"); print $1 "/" part[n] }')"
fact kubernetes "$(existing ${[...OTHER_KUBERNETES.keys()].join(' ')})"
fact uptime "$(cut -d. -f1 /proc/uptime)"
fact time "$(date +%s)"
fact end yes`

const AGENT_MIN_GLIBC_MINOR = 28

const glibcMinorOf = (libc: string): number | null => Number(/^glibc 2\.(\d+)/.exec(libc)?.[1]) || null

const MACHINES = new Set(['x86_64', 'aarch64'])

/** A 32-bit Raspberry Pi OS boots a 64-bit kernel. An enrolled host has shown that it runs 64-bit programs. */
const needs64BitSystem = (fact: (name: string) => string): boolean =>
  MACHINES.has(fact('machine')) && fact('bits') === '32' && fact('hostId') === ''

const containerOf = (fact: (name: string) => string): HostFacts['container'] =>
  fact('container') === ''
    ? undefined
    : {
        kind: fact('container'),
        kmsg: fact('kmsg') === 'yes',
        lockedSysctls: fact('locked').split(' ').filter(Boolean),
        ...(fact('userNamespace') === '' ? {} : { userNamespace: { isAllowed: fact('gate') !== '' } }),
      }

const unsupportedReasons = (fact: (name: string) => string): readonly string[] => {
  if (fact('os') !== 'Linux') return [`it runs ${fact('os')}`]
  const libc = fact('libc')
  const isLibcGood = libc === '' || (glibcMinorOf(libc) ?? 0) >= AGENT_MIN_GLIBC_MINOR
  return [
    ...(MACHINES.has(fact('machine')) ? [] : [`its processor is ${fact('machine')}`]),
    ...(needs64BitSystem(fact) ? ['it runs a 32-bit system on a 64-bit kernel'] : []),
    ...(fact('systemd') === 'yes' ? [] : ["it doesn't run systemd"]),
    ...(Number.parseInt(fact('systemdVersion')) < OLDEST_SYSTEMD
      ? [`it has systemd ${fact('systemdVersion')}`]
      : []),
    ...(isLibcGood ? [] : [libc === 'other' ? "its C library isn't glibc" : `it has ${libc}`]),
  ]
}

/** Returns null if the output is incomplete. */
export const parseHostFacts = (output: string, sshConnection: string): HostFacts | null => {
  const fact = (name: string): string => new RegExp(`fact ${name}=(.*)`).exec(output)?.[1]?.trim() ?? ''
  const words = (name: string): string[] => [...new Set(fact(name).split(' ').filter(Boolean))]
  if (fact('end') === '') return null
  return {
    hostname: fact('hostname'),
    identity: fact('identity'),
    arch: fact('machine') === 'aarch64' ? 'arm64' : 'amd64',
    unsupported: unsupportedReasons(fact),
    is32Bit: fact('bits') === '32',
    selinuxBoolean: fact('selinuxBoolean'),
    container: containerOf(fact),
    zfs: fact('zfs'),
    glibcMinor: glibcMinorOf(fact('libc')),
    controllers: words('controllers'),
    isOnCgroupV1: fact('cgroupV1') === 'yes',
    cmdlineFile: words('cmdline')[0],
    missingModules: words('modules'),
    usedPorts: words('ports'),
    otherKubernetes: words('kubernetes'),
    clockOffsetMs: Number.parseInt(fact('time'), 10) * 1000 - Date.now(),
    uptimeSeconds: Number.parseInt(fact('uptime'), 10),
    missingTools: words('missing'),
    freeMb: { opt: Number(fact('opt')), varLib: Number(fact('varLib')) },
    addresses: words('addresses').filter((address) => /^[\da-f.:]+\/\d+$/.test(address)),
    hasDefaultRoute: fact('device') !== '',
    sshAddress: / ([\da-f.:]+) \d+\s*$/.exec(sshConnection)?.[1] ?? '',
    hostId: fact('hostId') || null,
    hasUnmanagedK3s: fact('k3s') !== '',
    hasK3sUnit: fact('k3sUnit') !== '',
    hasCoordinator: fact('coordinator') === 'yes',
    coordinatorConfig: CoordinatorConfigSchema.safeParse(tryParseJson(fact('config'))).data ?? null,
  }
}

/** `user` is a shell without sudo. It reads SSH_CONNECTION, which sudo drops. */
export const readHostFacts = async (root: RemoteShell, user: RemoteShell): Promise<HostFacts | null> => {
  const connection = await user.run('echo "$SSH_CONNECTION"')
  return parseHostFacts((await root.run(FACTS_SCRIPT)).stdout, connection.stdout)
}
