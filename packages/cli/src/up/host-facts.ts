import * as z from 'zod'
import { tryParseJson } from '../input/parse-pasted-json.ts'
import type { RemoteShell } from '../ssh/remote-shell.ts'

const CoordinatorConfigSchema = z.object({
  listen: z.object({ host: z.string(), port: z.int() }),
  advertise: z.array(z.url()),
})
export type CoordinatorConfig = z.infer<typeof CoordinatorConfigSchema>

/** What is read from a host before anything is changed. */
export type HostFacts = {
  readonly hostname: string
  /** Differs between cloned machines, which share a machine-id, because it includes the boot ID. */
  readonly identity: string
  readonly arch: 'amd64' | 'arm64'
  /** Why Drover can't run on this system. */
  readonly unsupported: readonly string[]
  /** 36 for glibc 2.36. Null if the host can't tell. */
  readonly glibcMinor: number | null
  readonly missingTools: readonly string[]
  readonly freeMb: { readonly opt: number; readonly varLib: number }
  /** Addresses with their prefix length. Those of the default route's interface come first. */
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

const FACTS_SCRIPT = String.raw`
fact() { printf 'fact %s=%s\n' "$1" "$(printf %s "$2" | tr '\n' ' ')"; }
has() { command -v "$1" >/dev/null; }
free_mb() { df -Pk "$1" / | awk 'NR == 2 { print int($4 / 1024) }'; }
addresses() {
  ip -o address show "$@" scope global | awk '$2 !~ /^(cni|flannel|kube-|veth|docker|drover)/ && !/temporary|deprecated/ { print $4 }'
}
exec 2>/dev/null
# An installation that an interrupted command began may still be finishing.
[ ! -d /run/systemd/system ] || flock -w 600 /run/systemd/system true
fact os "$(uname -s)"
fact machine "$(uname -m)"
fact hostname "$(uname -n)"
fact identity "$(cat /etc/machine-id /proc/sys/kernel/random/boot_id)"
fact systemd "$([ -d /run/systemd/system ] && echo yes)"
fact libc "$(! has getconf || getconf GNU_LIBC_VERSION || echo other)"
fact missing "$(for tool in systemd-run curl ip tar sha256sum flock; do has $tool || echo $tool; done; has gzip || has xz || echo gzip)"
fact opt "$(free_mb /opt)"
fact varLib "$(free_mb /var/lib)"
device=$({ ip -4 route show default; ip -6 route show default; } | sed -n 's/.* dev \([^ ]*\).*/\1/p' | head -n 1)
fact device "$device"
fact addresses "$(addresses dev "$device"; addresses)"
fact hostId "$(grep -o '"nodeId": *"h-[a-z2-7]*"' /var/lib/drover/enrolment.json | head -n 1 | cut -d'"' -f4)"
fact k3s "$([ -e /var/lib/drover/claim.json ] || systemctl list-units --plain --no-legend --state=active,activating 'k3s*.service')"
fact k3sUnit "$(systemctl list-unit-files --no-legend k3s.service k3s-agent.service)"
fact coordinator "$(systemctl cat drover-coordinator.service >/dev/null && echo yes)"
fact config "$(cat /var/lib/drover-coordinator/config.json)"
fact end yes`

const AGENT_MIN_GLIBC_MINOR = 28

const glibcMinorOf = (libc: string): number | null => Number(/^glibc 2\.(\d+)/.exec(libc)?.[1]) || null

const unsupportedReasons = (fact: (name: string) => string): readonly string[] => {
  if (fact('os') !== 'Linux') return [`it runs ${fact('os')}`]
  const libc = fact('libc')
  const isLibcGood = libc === '' || (glibcMinorOf(libc) ?? 0) >= AGENT_MIN_GLIBC_MINOR
  return [
    ...(['x86_64', 'aarch64'].includes(fact('machine')) ? [] : [`its processor is ${fact('machine')}`]),
    ...(fact('systemd') === 'yes' ? [] : ["it doesn't run systemd"]),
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
    glibcMinor: glibcMinorOf(fact('libc')),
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

/** `user` is the login's own shell, because sudo drops SSH_CONNECTION. */
export const readHostFacts = async (root: RemoteShell, user: RemoteShell): Promise<HostFacts | null> => {
  const connection = await user.run('echo "$SSH_CONNECTION"')
  return parseHostFacts((await root.run(FACTS_SCRIPT)).stdout, connection.stdout)
}
