import type { OwnFactName } from '@drover/protocol'
import { readBinary } from './binary.ts'
import { readClusterMembership } from './claim.ts'
import { readK3sConfigFact } from './config.ts'
import { readEtcd } from './etcd.ts'
import { readFirewall } from './firewall.ts'
import { readImages } from './images.ts'
import { readK3s } from './k3s.ts'
import { readUnrecoveredPods, watchUnrecoveredPods } from './late-pods.ts'
import { readInstallablePackages } from '../../host/read/packages.ts'
import { readSnapshots } from '../../host/read/snapshots.ts'
import { readSysctls } from '../../host/read/sysctls.ts'
import { readClusterCaHashes } from '../../host/read/tokens.ts'
import { readManifests, watchManifests } from './manifests.ts'
import { readVip } from '../../host/read/vip.ts'
import { readReachableEtcdPeers } from './peers.ts'
import { readCanUpdateNodeLabels } from './relabels.ts'
import { readDefaultRouteState } from './route.ts'
import { readSchedule } from './schedule.ts'
import type { FactReader } from './reader.ts'

/** A reader for each host fact in the protocol. */
export type FactReaders = { readonly [K in OwnFactName]: FactReader<K> }

/** The default, stateless fact readers. */
export const FACT_READERS: FactReaders = {
  binary: readBinary,
  images: readImages,
  config: readK3sConfigFact,
  claim: readClusterMembership,
  k3s: readK3s,
  sysctls: readSysctls,
  route: readDefaultRouteState,
  snapshots: readSnapshots,
  schedule: readSchedule,
  manifests: readManifests,
  firewall: readFirewall,
  etcd: readEtcd,
  peers: readReachableEtcdPeers,
  trust: readClusterCaHashes,
  relabels: readCanUpdateNodeLabels,
  vip: readVip,
  latePods: readUnrecoveredPods,
  installable: readInstallablePackages,
}

/** Creates the fact readers that keep state between polls. They replace the stateless defaults. */
export const createStatefulReaders = (now: () => number): Partial<FactReaders> => ({
  latePods: watchUnrecoveredPods(now),
  manifests: watchManifests(),
})
