/** Formats milliseconds as a rounded duration: 4 s, 3 min, 2 h, 5 d. */
export const formatDuration = (ms: number): string => {
  const seconds = Math.max(0, Math.round(ms / 1000))
  if (seconds < 120) return `${String(seconds)} s`
  if (seconds < 7200) return `${String(Math.round(seconds / 60))} min`
  return seconds < 172_800
    ? `${String(Math.round(seconds / 3600))} h`
    : `${String(Math.round(seconds / 86_400))} d`
}

const withThousandsSeparators = (integer: number): string =>
  String(integer).replaceAll(/\B(?=(?:\d{3})+$)/g, ',')

/** Formats a count with its noun: "1 server", "2 servers". */
export const pluralize = (number: number, noun: string): string =>
  `${withThousandsSeparators(number)} ${noun}${number === 1 ? '' : 's'}`

/** Joins items as "a, b and c". */
export const formatList = (parts: readonly string[]): string =>
  parts.length < 2 ? parts.join('') : `${parts.slice(0, -1).join(', ')} and ${parts.at(-1) ?? ''}`

/** Appends a full stop unless the text already ends with a full stop or question mark. */
export const ensureFullStop = (text: string): string => (/[.?]$/.test(text) ? text : `${text}.`)

type Packages = { readonly count: number; readonly packages: readonly string[] }

/** Lists the packages of an OS update, such as `curl, libc6 and 30 more`. */
export const formatPackageList = ({ count, packages }: Packages, max = packages.length): string => {
  const shown = packages.slice(0, max)
  return `${shown.join(', ')}${count > shown.length ? ` and ${String(count - shown.length)} more` : ''}`
}

/** Formats a byte count, e.g. 412 kB, 5.1 MB or 1.2 GB. */
export const formatSize = (bytes: number): string => {
  if (bytes < 1_000_000) return `${String(Math.ceil(bytes / 1000))} kB`
  return bytes < 1_000_000_000
    ? `${(bytes / 1_000_000).toFixed(1)} MB`
    : `${(bytes / 1_000_000_000).toFixed(1)} GB`
}

/** Formats a time as a UTC date, e.g. `2027-03-01`. */
export const formatUtcDate = (at: number): string => new Date(at).toISOString().slice(0, 10)

/** Formats a time in UTC, e.g. `2027-03-01 14:05`. */
export const formatUtcMinute = (at: number): string =>
  new Date(at).toISOString().slice(0, 16).replace('T', ' ')
