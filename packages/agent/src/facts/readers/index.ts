import type { OwnFactName } from '@drover/protocol'
import { readBinary } from './binary.ts'
import { readClaim } from './claim.ts'
import { readConfig } from './config.ts'
import { readEtcd } from './etcd.ts'
import { readFirewall } from './firewall.ts'
import { readImages } from './images.ts'
import { readK3s } from './k3s.ts'
import { readLatePods, watchLatePods } from './late-pods.ts'
import { readInstallable } from '../../host/read/packages.ts'
import { readSnapshots } from '../../host/read/snapshots.ts'
import { readSysctls } from '../../host/read/sysctls.ts'
import { readTrust } from '../../host/read/tokens.ts'
import { readManifests, watchManifests } from './manifests.ts'
import { readVip } from '../../host/read/vip.ts'
import { readPeers } from './peers.ts'
import { readRelabels } from './relabels.ts'
import { readRoute } from './route.ts'
import { readSchedule } from './schedule.ts'
import type { FactReader } from './reader.ts'

/** A reader for each host fact in the protocol. */
export type FactReaders = { readonly [K in OwnFactName]: FactReader<K> }

/** The default, stateless fact readers. */
export const FACT_READERS: FactReaders = {
  binary: readBinary,
  images: readImages,
  config: readConfig,
  claim: readClaim,
  k3s: readK3s,
  sysctls: readSysctls,
  route: readRoute,
  snapshots: readSnapshots,
  schedule: readSchedule,
  manifests: readManifests,
  firewall: readFirewall,
  etcd: readEtcd,
  peers: readPeers,
  trust: readTrust,
  relabels: readRelabels,
  vip: readVip,
  latePods: readLatePods,
  installable: readInstallable,
}

/** Creates the fact readers that keep state between polls. They replace the stateless defaults. */
export const createStatefulReaders = (now: () => number): Partial<FactReaders> => ({
  latePods: watchLatePods(now),
  manifests: watchManifests(),
})
