import { isIPv6 } from 'node:net'

export const urlOf = (address: string, port: number): string =>
  `https://${isIPv6(address) ? `[${address}]` : address}:${String(port)}`

export const addressOf = (url: string): { readonly ip: string; readonly port: number } => {
  const { hostname, port } = new URL(url)
  return { ip: hostname.replaceAll(/[[\]]/g, ''), port: Number(port || '443') }
}
