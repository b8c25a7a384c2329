import { DroverError } from '@drover/protocol'

/** Builds the error for an unusable file in the data directory, with the problem and how to fix it. */
export const stateFault = (path: string, why: string, next: string): DroverError =>
  new DroverError('request.invalid', `${path} ${why}.\n${next}`)
