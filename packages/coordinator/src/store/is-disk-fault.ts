/** The numbers are PostgreSQL's codes for a full disk and a read-only server. */
const DISK_ERROR_CODES = /^(?:SQLITE_(?:FULL|READONLY|IOERR)\w*|ENOSPC|EDQUOT|EROFS|53100|25006)$/

/** Whether a database or file system error means that the disk is full, read-only or failing. */
export const isDiskFault = (error: unknown): boolean =>
  error instanceof Error &&
  (('code' in error && DISK_ERROR_CODES.test(String(error.code))) ||
    (error.cause !== undefined && isDiskFault(error.cause)))
