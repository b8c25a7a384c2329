import type { Site } from '../drover/site.ts'
import { ON_ETCD_SERVER, type Fault } from './fault.ts'

const UNINSTALL = '/usr/local/bin/k3s-uninstall.sh'
const PEER_RULES = ['INPUT', 'OUTPUT'].map((chain) => `${chain} -p tcp --dport 2380 -j DROP`)

const onTwoServers =
  (script: string) =>
  (_host: unknown, { lab }: Site): Promise<unknown> =>
    Promise.all(['node-2', 'node-3'].map((name) => lab.host(name).must(script)))

const RAISE_ALARM = `etcd maintenance/alarm '{"action":"ACTIVATE","alarm":"NOSPACE","memberID":"'$(etcd_member)'"}'`

/** Faults of a cluster with three servers. */
export const ETCD_FAULTS: readonly Fault[] = [
  {
    name: 'quorum-lost',
    ...ON_ETCD_SERVER,
    inject: onTwoServers('systemctl stop k3s'),
    cause: /stopped/,
    reasons: ['K3sStopped'],
    undo: onTwoServers('systemctl start --no-block k3s'),
  },
  {
    name: 'etcd-peer-port-blocked',
    ...ON_ETCD_SERVER,
    inject: PEER_RULES.map((rule) => `iptables -I ${rule}`).join('\n'),
    cause: /etcd.*node-3|node-3.*etcd/,
    reasons: ['EtcdNoLeader', 'EtcdMemberUnhealthy'],
    manual: PEER_RULES.map((rule) => `iptables -D ${rule}`).join('\n'),
  },
  {
    name: 'etcd-space-alarm',
    ...ON_ETCD_SERVER,
    inject: RAISE_ALARM,
    cause: /etcd.*full/,
    reasons: ['EtcdFull'],
  },
  {
    name: 'etcd-member-removed',
    ...ON_ETCD_SERVER,
    inject: `member=$(etcd_member); etcd cluster/member/remove '{"ID":"'$member'"}' || true`,
    cause: /member.*removed/,
    reasons: ['MemberRemoved'],
    manual: 'restart',
  },
  {
    name: 'etcd-log-damaged',
    ...ON_ETCD_SERVER,
    inject: `stop
      for file in $data/server/db/etcd/member/wal/*.wal; do scramble $file 1; done; restart`,
    cause: /damaged|corrupt/,
    reasons: ['DatastoreDamaged', 'EtcdDataDamaged'],
    manual: UNINSTALL,
  },
  {
    name: 'server-uninstalled',
    ...ON_ETCD_SERVER,
    inject: UNINSTALL,
    cause: /uninstalled|isn't installed/,
    reasons: ['K3sUninstalled', 'K3sNotInstalled'],
  },
]
