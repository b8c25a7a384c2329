/**
 * The description of an error code. `retryable` means that the same operation may succeed later without any
 * change.
 */
export type ErrorEntry = {
  /** The HTTP status of the API response. */
  readonly status: number
  readonly retryable: boolean
  readonly cause: string
  readonly remedy: string
}
