export { type HostReboot, type RebootOptions, RebootOptionsSchema } from './bodies.ts'
export { DEFAULT_REBOOT_TIMEOUT_MINUTES, MAX_REBOOT_TIMEOUT_MINUTES } from './reboot-timeout.ts'
