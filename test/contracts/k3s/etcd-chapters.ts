import type { EtcdCheckGroup } from './etcd-site.ts'
import { firstEtcdServerChecks } from './facts/etcd.ts'
import { etcdJoinChecks } from './facts/join.ts'
import { etcdMemberRemovalChecks } from './facts/removal.ts'
import { clusterResetChecks } from './facts/reset.ts'

/** All behaviour of k3s servers with etcd that Drover relies on, in the order it is checked. */
export const ETCD_CHECK_GROUPS: readonly EtcdCheckGroup[] = [
  firstEtcdServerChecks,
  etcdJoinChecks,
  etcdMemberRemovalChecks,
  clusterResetChecks,
]
