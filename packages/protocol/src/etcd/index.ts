export {
  type EtcdDefrag,
  type EtcdDefragMember,
  type EtcdProblem,
  type EtcdStatusResponse,
  EtcdStatusSchema,
} from './resources.ts'
export {
  DEFRAG_DISK_RESERVE_MB,
  type EtcdSizes,
  hasRoomToDisarm,
  isWorthDefragmenting,
  MIN_DEFRAG_GAIN_MB,
  parseEtcdQuotaMb,
} from './space.ts'
export { AUTO_SNAPSHOT_RETENTION, MAX_OLD_DATASTORES, OLD_DATASTORE_PATTERN } from '../facts/etcd.ts'
