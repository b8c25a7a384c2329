import { yamlTopKeys } from '../../parse/yaml-keys.ts'
import { parseK3sConfigFile } from './config-file.ts'

/** A k3s config file. `modifiedMs` is Unix time. */
export type ConfigFile = { readonly path: string; readonly text: string; readonly modifiedMs: number }

/** Blank lines, comments, document markers, and the indented or list lines that continue a key. */
const CONTINUATION = /^(?:$|[ #\]-]|\.\.\.|\r)/

const looksBroken = ({ text }: ConfigFile): boolean =>
  text.split('\n').some((line) => !CONTINUATION.test(line) && yamlTopKeys(line).length === 0) ||
  parseK3sConfigFile(text).some(({ values }) => values === null)

/**
 * Picks the config file that k3s most likely can't parse, because k3s's error doesn't name it. That is the
 * newest file that isn't plain keys, scalars and lists, or else the newest of all.
 */
export const findBrokenConfigFile = (files: readonly ConfigFile[]): string | undefined => {
  const newestFirst = files.toSorted((a, b) => b.modifiedMs - a.modifiedMs)
  return (newestFirst.find(looksBroken) ?? newestFirst[0])?.path
}
