/** A problem that the user can fix. Its message says how. */
export class InstallError extends Error {}
