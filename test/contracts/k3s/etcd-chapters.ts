import type { EtcdChapter } from './etcd-site.ts'
import { etcd } from './facts/etcd.ts'
import { join } from './facts/join.ts'
import { removal } from './facts/removal.ts'
import { clusterReset } from './facts/reset.ts'

/** All behaviour of k3s servers with etcd that Drover relies on, in the order it is checked. */
export const ETCD_CHAPTERS: readonly EtcdChapter[] = [etcd, join, removal, clusterReset]
