/** Runs checks, and remembers their results. A failure doesn't stop the other checks. */
export type PinReport = {
  /** Runs a check, which returns what it has found or throws. Returns true if it passed. */
  readonly check: (pin: string, run: () => Promise<string>) => Promise<boolean>
  /** Returns a line for each check. */
  readonly lines: () => readonly string[]
  readonly isOk: () => boolean
}

export const createPinReport = (print: (line: string) => void): PinReport => {
  const results: { readonly isOk: boolean; readonly text: string }[] = []
  return {
    check: async (pin, run) => {
      print(`Checking ${pin}`)
      try {
        results.push({ isOk: true, text: `${pin}: ${await run()}` })
        return true
      } catch (error) {
        const message = error instanceof Error ? error.message : String(error)
        results.push({ isOk: false, text: `${pin}: ${message}` })
        return false
      }
    },
    lines: () => results.map(({ isOk, text }) => `${isOk ? 'ok    ' : 'FAILED'} ${text}`),
    isOk: () => results.every(({ isOk }) => isOk),
  }
}
