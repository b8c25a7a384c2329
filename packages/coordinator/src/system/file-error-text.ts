import { getSystemErrorMessage } from 'node:util'

/** Describes a failed file operation in words, such as "no such file or directory" for ENOENT. */
export const fileErrorText = (error: unknown): string => {
  const { errno, message } = error as NodeJS.ErrnoException
  return errno !== undefined && errno < 0 ? getSystemErrorMessage(errno) : message
}
