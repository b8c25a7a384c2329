export const MIB = 1_048_576

/** Returns a message if a folder has less free space than needed (both in bytes), or null if it has enough. */
export const describeSpaceShortage = (
  folder: string,
  { free, need }: { readonly free: number; readonly need: number },
): string | null =>
  free >= need
    ? null
    : `${folder} has ${String(Math.floor(free / MIB))} MB free and needs ${String(Math.ceil(need / MIB))} MB`
