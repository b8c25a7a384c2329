import { K3S_LAYOUT } from '@drover/protocol'
import type { Site } from '../drover/site.ts'
import type { Host } from '../host.ts'

/** `pair` is a SQLite server (node-1) and an agent (node-2). `ha` is three etcd servers. */
export type FaultSiteName = 'pair' | 'ha'

/**
 * A shell script for the fault's host, which may use `SHELL_LIBRARY`, or a function for what a script can't
 * do.
 */
export type FaultAction = string | ((host: Host, site: Site) => Promise<unknown>)

/** One way to break a running cluster. */
export type Fault = {
  readonly name: string
  readonly site: FaultSiteName
  readonly host: string
  readonly unit: 'k3s' | 'k3s-agent'
  readonly inject: FaultAction
  /** What the first line of `drover status` must say. */
  readonly cause: RegExp
  /** The reasons that are right for this fault. A condition must have one of them. */
  readonly reasons: readonly string[]
  /** The operator's part of the remedy. It runs only if Drover's message asks for one. */
  readonly manual?: FaultAction
  /** What repairs the host without Drover, after `manual` and before a restart of k3s. */
  readonly undo?: FaultAction
  /** How long the diagnosis may take; default: two minutes. */
  readonly limitMs?: number
  /** Set if the stand-in for k3s can't show the fault. */
  readonly needsRealK3s?: true
}

export const ON_SERVER = { site: 'pair', host: 'node-1', unit: 'k3s' } as const
export const ON_AGENT = { site: 'pair', host: 'node-2', unit: 'k3s-agent' } as const
export const ON_ETCD_SERVER = { site: 'ha', host: 'node-3', unit: 'k3s' } as const

/**
 * Variables and functions for the scripts. They change only what belongs to the lab host: its files, mounts,
 * units and network namespace.
 */
const SHELL_LIBRARY = `
data=${K3S_LAYOUT.data} binary=${K3S_LAYOUT.binary} saved=/root/saved
own_config=${K3S_LAYOUT.dropIns}/90-mine.yaml
own_kubelet_config=$data/agent/etc/kubelet.conf.d/90-mine.conf
kubectl() { $binary kubectl "$@"; }
stop() { systemctl stop $unit; }
restart() { systemctl restart --no-block $unit; }
save() { mkdir -p "$saved\${1%/*}"; rm -rf "$saved$1"; cp -a "$1" "$saved$1"; }
restore() { rm -rf "$1"; cp -a "$saved$1" "$1"; }
scramble() { dd if=/dev/urandom of="$1" bs=4096 seek="$2" count=256 conv=notrunc status=none; }
kubelet_config() {
  printf 'apiVersion: kubelet.config.k8s.io/v1beta1\\nkind: KubeletConfiguration\\n%s\\n' "$1" >$own_kubelet_config
}
# Sends all further writes below the data directory to a tmpfs with the given options.
small_disk() {
  mkdir -p /mnt/small; mount -t tmpfs -o "$1" tmpfs /mnt/small; mkdir /mnt/small/upper /mnt/small/work
  mount -t overlay -o lowerdir=$data,upperdir=/mnt/small/upper,workdir=/mnt/small/work overlay $data
}
large_disk() { umount -l $data /mnt/small; }
etcd() {
  curl -fsS -m 10 --cacert $data/server/tls/etcd/server-ca.crt --cert $data/server/tls/etcd/client.crt \\
    --key $data/server/tls/etcd/client.key -d "$2" "https://127.0.0.1:2382/v3/$1"
}
etcd_member() { etcd maintenance/status '{}' | sed -E 's/.*"member_id":"([0-9]+)".*/\\1/'; }
`

/** Returns the complete shell script for one of a fault's actions. */
export const faultScript = ({ unit }: Fault, action: string): string =>
  `unit=${unit}${SHELL_LIBRARY}${action}`

/** Runs one of a fault's actions on its host. Throws if it fails. */
export const runFaultAction = async (site: Site, fault: Fault, action: FaultAction): Promise<void> => {
  const host = site.lab.host(fault.host)
  await (typeof action === 'string' ? host.must(faultScript(fault, action)) : action(host, site))
}
