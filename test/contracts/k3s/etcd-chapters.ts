import type { EtcdChapter } from './etcd-site.ts'
import { firstEtcdServerChapter } from './facts/etcd.ts'
import { etcdJoinChapter } from './facts/join.ts'
import { memberRemovalChapter } from './facts/removal.ts'
import { clusterResetChapter } from './facts/reset.ts'

/** All behaviour of k3s servers with etcd that Drover relies on, in the order it is checked. */
export const ETCD_CHAPTERS: readonly EtcdChapter[] = [
  firstEtcdServerChapter,
  etcdJoinChapter,
  memberRemovalChapter,
  clusterResetChapter,
]
