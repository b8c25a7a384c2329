import { DroverError } from '@drover/protocol'

/** Builds the error for an unusable file in the data directory, with the problem and how to fix it. */
export const dataFileError = (path: string, problem: string, remedy: string): DroverError =>
  new DroverError('request.invalid', `${path} ${problem}.\n${remedy}`)
