// Helm and Kubernetes read YAML 1.1, where `off`, `1_000` and `0644` mean something else than in a spec.
import { type ScalarTag, stringify } from 'yaml'

const TRUE = /^(?:[yY]|yes|Yes|YES|on|On|ON)$/
const FALSE = /^(?:[nN]|no|No|NO|off|Off|OFF)$/
const INTEGER = /^([-+]?)(0x[\da-f]+|0b[01]+|0o?[0-7]+|\d+)$/i
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i

/** Returns the boolean or number that Helm reads from an unquoted word, or undefined if it is neither. */
export const readAsHelm = (word: string): boolean | number | undefined => {
  if (TRUE.test(word) || FALSE.test(word)) return TRUE.test(word)
  if (word.startsWith('_')) return undefined
  const digits = word.replaceAll('_', '')
  const [, sign, integer] = INTEGER.exec(digits) ?? []
  if (integer === undefined) return FLOAT.test(digits) ? Number(digits) : undefined
  const value = Number(integer.replace(/^0(?=[0-7]+$)/, '0o'))
  return sign === '-' ? -value : value
}

/** A `compat` tag for the YAML library, which quotes every string that matches the tag's `test`. */
const NOT_TEXT_FOR_HELM: ScalarTag = {
  tag: 'tag:yaml.org,2002:int',
  default: true,
  test: { test: (word: string) => word === '<<' || readAsHelm(word) !== undefined } as RegExp,
  resolve: (word) => word,
}

/** The options with which the YAML library writes strings that stay strings in YAML 1.1 and 1.2. */
export const HELM_YAML_OPTIONS = { lineWidth: 0, compat: [NOT_TEXT_FOR_HELM] }

export const toHelmYaml = (value: unknown): string => stringify(value, HELM_YAML_OPTIONS)
