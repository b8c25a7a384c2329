/** Returns the deepest folder that has all these files, in the form in which the user gave their paths. */
export const commonFolderOf = (files: readonly string[]): string => {
  const [first = [], ...others] = files.map((file) => file.split('/').slice(0, -1))
  const end = first.findIndex((part, at) => others.some((other) => other[at] !== part))
  return (end === -1 ? first : first.slice(0, end)).join('/') || '.'
}
