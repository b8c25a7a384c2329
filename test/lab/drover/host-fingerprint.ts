import type { Host } from '../host.ts'
import { until } from '../until.ts'

/**
 * A host's state, one item per line: files with checksums, units, links, addresses, routes, mounts,
 * processes, iptables and nftables rules, and network sysctls. Short-lived processes and the Drover agent's
 * subprocesses are excluded, also those that it starts in a transient unit.
 */
export type HostFingerprint = readonly string[]

/**
 * Paths that change on their own or aren't part of an installation, such as logs, the systemd journal, timer
 * stamps, the fake k3s's event log and useradd's backups. sshd's PID file is skipped for the same reason.
 */
const IGNORED_PATHS = [
  '/dev',
  '/proc',
  '/run',
  '/sys',
  '/tmp',
  '/usr/lib/drover-lab',
  '/var/cache',
  '/var/log',
  '/var/tmp',
  '/var/lib/systemd',
  '/var/lib/k3s-double',
  '/var/lib/apt',
  '/var/lib/dpkg',
  '/var/lib/logrotate',
  '/var/lib/private',
  '/etc/passwd-',
  '/etc/shadow-',
  '/etc/group-',
  '/etc/gshadow-',
]

/** Sysctls that are counters or are shared by all hosts on this machine. */
const IGNORED_SYSCTLS = 'nf_conntrack_(count|max|buckets)'

const SCRIPT = (without: readonly string[]): string => `
timeout 60 systemctl is-system-running --wait >/dev/null || true
seen=" $(ps -eo pid= | tr -s '\\n ' ' ') "
find / /var/lib/rancher/ -xdev \\( ${without.map((path) => `-path ${path}`).join(' -o ')} \\) -prune -o -printf 'file %p %y %m %u %l\\n' | sed 's,//,/,'
find /run /var/log -maxdepth 1 ! -name sshd.pid -printf 'file %p %y %m %u %l\\n'
for top in /run/k3s /run/flannel /run/netns; do [ ! -e $top ] || find $top -xdev -printf 'file %p %y %m %u %l\\n'; done
find /etc /usr/local /opt /var/lib /var/lib/rancher/ -xdev \\( ${without.map((path) => `-path ${path}`).join(' -o ')} \\) -prune -o -type f -exec sha256sum {} + | sed 's/^/hash /'
# With --root, systemctl reads the files itself. Over D-Bus, the list can time out on a busy machine.
systemctl --root=/ list-unit-files --no-legend --no-pager | awk '$1 !~ /^(run|drover-command)-/ {print "unit", $1, $2}'
systemctl list-units --no-legend --no-pager --plain --all --state=failed,active --type=service | awk '$1 !~ /^(run|drover-command)-/ {print "service", $1, $3}' | grep -v systemd- || true
ls /sys/class/net | sed 's/^/link /'
ip -o address | awk '{print "address", $2, $4}'
# The route of a link-local address appears a moment after the boot, when its duplicate detection has ended.
for family in -4 -6; do ip $family route show table all; ip $family rule; done | sed '/^local fe80:/d; s/^/route /; s/ expires [0-9]*sec//'
awk '{print "mount", $2, $3}' /proc/self/mounts
for save in iptables-save ip6tables-save; do $save 2>/dev/null | grep -E '^-A|^:.* - ' | sed "s/^/$save /" || true; done
for family in ip ip6; do
  ! grep -q . /proc/net/\${family}_tables_names 2>/dev/null || \${family}tables-legacy-save | grep -E '^-A|^:.* - ' | sed "s/^/$family legacy /" || true
done
nft list ruleset 2>/dev/null | sed -E 's/(packets|bytes|expires) [0-9a-z]+//g' | awk '
  /^table/ { table = $2 " " $3; part = "" } /^\\t(chain|set|map)/ { part = $3 == "{" ? $2 : "" }
  !/^\\t*}?$|^\\t(chain|set|map) |^table|type .* policy accept;$/ { $1 = $1; print "nft", table, part, $0 }' || true
nft list tables 2>/dev/null | grep -vE 'table ip6? (filter|nat|mangle)$' | sed 's/^/nft /' || true
grep -rs . /proc/sys/net | grep -vE '${IGNORED_SYSCTLS}' | sed 's/^/sysctl /' || true
agent=$(systemctl show -p MainPID --value drover-agent)
ps -ww -eo pid=,cgroup:200=,args= | awk -v agent="$agent" -v seen="$seen" 'index(seen, " " $1 " ") && ($1 == agent || $2 !~ /drover-agent[.]service|(run|drover-command)-[A-Za-z0-9-]+[.]service/) { $1 = $2 = ""; print substr($0, 3) }' | grep -vE '^(ps|sh|awk|sed|grep|sort|find|\\(|/lib/systemd/systemd-)|^\\[' | sed 's/^/process /' || true
`

/** Copies of backups arrive at any time: their running steps, and the command that recovers the coordinator. */
const COPY_IN_PROGRESS =
  /^(?:unit drover-step-|service drover-step-\S+ active|process .* run-step )|\/usr\/local\/bin\/\.?drover-coordinator/

/**
 * Captures the state of an idle host, excluding the paths in `without`. Excluding the Drover agent's state
 * also excludes what copies of backups change outside it.
 */
export const captureHostFingerprint = async (
  host: Host,
  { without = [] }: { readonly without?: readonly string[] } = {},
): Promise<HostFingerprint> => {
  const text = await until('the Drover agent to finish measuring fsync', async () => {
    const state = await host.must(SCRIPT([...IGNORED_PATHS, ...without]))
    return state.includes('/.drover-fsync-probe') ? null : state
  })
  return [...new Set(text.split('\n'))]
    .filter((line) => line !== '' && !(without.includes('/var/lib/drover') && COPY_IN_PROGRESS.test(line)))
    .toSorted()
}

/** Lists the differences between two fingerprints, with `-` for removed lines and `+` for added ones. */
export const diffFingerprints = (before: HostFingerprint, after: HostFingerprint): string[] => {
  const was = new Set(before)
  const is = new Set(after)
  return [
    ...before.filter((line) => !is.has(line)).map((line) => `- ${line}`),
    ...after.filter((line) => !was.has(line)).map((line) => `+ ${line}`),
  ]
}

/** The server uses this file to recognize a returning node. k3s's own uninstaller leaves it behind too. */
const NODE_PASSWORD = /^\+ (?:file|hash) (?:[0-9a-f]+ +)?\/etc\/rancher(?:\/node(?:\/password)?)?(?: |$)/
/** k3s sets these at startup, and they stay until the next boot. */
const K3S_SYSCTLS =
  /^[-+] sysctl \S+\/(?:forwarding|ip_forward|route_localnet|accept_redirects|bridge-nf-call-iptables|nf_conntrack_tcp_timeout_\w+):/

/** Lists the differences after k3s has been uninstalled, apart from those that the manual says remain. */
export const leftoversOfK3s = (before: HostFingerprint, after: HostFingerprint): string[] =>
  diffFingerprints(before, after).filter((line) => !NODE_PASSWORD.test(line) && !K3S_SYSCTLS.test(line))
