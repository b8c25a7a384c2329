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

/** Returns why other machines can't use an address, or null if they can. */
export const whyNowhere = (ip: string): string | null =>
  NOWHERE.some((range) => overlaps(range, `${ip}/${ip.includes(':') ? '128' : '32'}`))
    ? "can't be reached from other machines"
    : null

/** Returns why a string isn't an address or hostname that other machines can use, or null if it is. */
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
 * Checks that the API endpoint and the certificate's SANs are usable from other machines. A SAN may start
 * with `*.`.
 */
export const checkNames = ({ apiEndpoint, tlsSans }: ClusterSpec): readonly Wrong[] => [
  ...(apiEndpoint === undefined ? [] : check(['apiEndpoint'], apiEndpoint)),
  ...tlsSans.flatMap((name, index) => check(['tlsSans', index], name.replace(/^\*\./, ''))),
]
