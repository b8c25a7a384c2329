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
