/** Extracts helm's error from the log of a k3s Helm job. Returns null if the last helm command didn't fail. */
export const parseHelmError = (log: string): string | null => {
  // Only read the output of the last helm command, because the job continues after some failures. The job
  // echoes each command after a `+`.
  const lines = log.split('\n')
  const since = lines.slice(lines.findLastIndex((line) => /^\++ helm/.test(line)) + 1)
  const first = since.findIndex((line) => line.startsWith('Error: '))
  const errorLines = since.slice(first).filter((line) => !line.startsWith('+'))
  return first === -1 ? null : errorLines.join(' ').slice('Error: '.length).trim()
}
