/**
 * Thrown for an invalid config or state file, with its path and the reason. The reader never repairs or
 * rewrites the file.
 */
export class StateFileError extends Error {
  override readonly name = 'StateFileError'
  readonly file: string
  readonly reason: string
  /** `missing` distinguishes a file that doesn't exist from an invalid one. */
  readonly missing: boolean
  constructor(file: string, reason: string, missing = false) {
    super(`${file}: ${reason}`)
    this.file = file
    this.reason = reason
    this.missing = missing
  }
}
