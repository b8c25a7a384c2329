/** A problem that the person making the release can fix. It is printed without a stack trace. */
export class ReleaseError extends Error {}
