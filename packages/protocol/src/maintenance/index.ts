export { type HostReboot, type RebootOptions, RebootOptionsSchema } from './bodies.ts'
export type { OffDeclaration } from './declare-off.ts'
export { type Freed, MAX_FREED_NAMES } from './freed.ts'
export { DEFAULT_REBOOT_TIMEOUT_MINUTES, MAX_REBOOT_TIMEOUT_MINUTES } from './reboot-timeout.ts'
export {
  MAX_PACKAGE_NAME_LENGTH,
  MAX_REPORTED_PACKAGES,
  type OsUpdateResult,
  OsUpdateResultSchema,
  type OsUpdateScope,
  MAX_REBOOT_REASON_LENGTH,
  MAX_REBOOT_REASONS,
} from '../facts/os-updates.ts'
export { wantsOsMaintenance } from '../resources/cluster-spec.ts'
export { type OpenWindow, openWindowAt } from '../schedule/window.ts'
export { autoPatchDelayMs, type AutoPatchStatus, wantsAutoPatch } from '../resources/auto-patch.ts'
