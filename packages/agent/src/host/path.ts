declare const absolute: unique symbol

/** A normalized absolute path without `..`, `//` or NUL. Host methods accept only this type of path. */
export type AbsolutePath = string & { readonly [absolute]: true }

const isAbsolute = (text: string): text is AbsolutePath =>
  /^\/(?:[^/\0]+(?:\/[^/\0]+)*)?$/.test(text) &&
  !text.split('/').some((part) => part === '.' || part === '..')

/** Validates a string as an AbsolutePath. Throws RangeError if it is relative or not normalized. */
export const absolutePath = (text: string): AbsolutePath => {
  if (!isAbsolute(text)) throw new RangeError(`not a plain absolute path: ${JSON.stringify(text)}`)
  return text
}

/** Joins names onto a folder. Throws RangeError if the result isn't a normalized path. */
export const joinPath = (folder: AbsolutePath, ...names: readonly string[]): AbsolutePath =>
  absolutePath([folder === '/' ? '' : folder, ...names].join('/'))

export const parentFolderOf = (path: AbsolutePath): AbsolutePath =>
  absolutePath(path.slice(0, path.lastIndexOf('/')) || '/')
