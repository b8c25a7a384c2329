/** How long a host may take to return from a reboot, unless the user sets another limit. */
export const DEFAULT_REBOOT_TIMEOUT_MINUTES = 10
export const MAX_REBOOT_TIMEOUT_MINUTES = 1_440
