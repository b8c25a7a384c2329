type Packages = { readonly count: number; readonly packages: readonly string[] }

/** Lists the packages of an OS update, such as `curl, libc6 and 30 more`. */
export const formatPackageList = ({ count, packages }: Packages, max = packages.length): string => {
  const shown = packages.slice(0, max)
  return `${shown.join(', ')}${count > shown.length ? ` and ${String(count - shown.length)} more` : ''}`
}
