import type { ClusterSpec } from '@drover/protocol'
import { overlaps, parseAddress } from '@drover/protocol'
import type { Path, Wrong } from '../fault.ts'

const NOWHERE: readonly string[] = [
  '127.0.0.0/8',
  '0.0.0.0/8',
  '169.254.0.0/16',
  '224.0.0.0/3',
  '::/127',
  'fe80::/10',
  'ff00::/8',
  '::ffff:0:0/96',
]
const HOST_NAME =
  /^(?=.{1,253}$)[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)*$/i

/** Why an address is none that other machines can use; null where it is one. */
export const whyNowhere = (ip: string): string | null =>
  NOWHERE.some((range) => overlaps(range, `${ip}/${ip.includes(':') ? '128' : '32'}`))
    ? "can't be reached from other machines"
    : null

/** Why a word is no address or name that other machines can use; null where it is one. */
const reasonAgainst = (text: string): string | null => {
  if (parseAddress(text) !== null) return whyNowhere(text)
  if (/^[^:]+:\d+$/.test(text)) return 'must not have a port: the API is always on 6443'
  if (/^[\d.]+$/.test(text)) return "isn't an address"
  if (/^(?:.*\.)?localhost$/i.test(text)) return 'means a different machine on every machine'
  return HOST_NAME.test(text) ? null : 'must be a hostname or an address'
}

/** True for a name or address that `tlsSans` accepts. */
export const isUsableSan = (name: string): boolean => reasonAgainst(name.replace(/^\*\./, '')) === null

const check = (path: Path, text: string): readonly Wrong[] => {
  const reason = reasonAgainst(text)
  return reason === null ? [] : [{ path, value: text, reason }]
}

/**
 * The API endpoint and the names on its certificate must be such as others can use; a name may begin with
 * `*.`.
 */
export const checkNames = ({ apiEndpoint, tlsSans }: ClusterSpec): readonly Wrong[] => [
  ...(apiEndpoint === undefined ? [] : check(['apiEndpoint'], apiEndpoint)),
  ...tlsSans.flatMap((name, index) => check(['tlsSans', index], name.replace(/^\*\./, ''))),
]
