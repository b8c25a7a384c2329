import type { Time } from '@drover/protocol'

/** Formats a time as its UTC date, such as `2026-12-31`. */
export const formatUtcDate = (at: Time): string => new Date(at).toISOString().slice(0, 10)
