import { formatPublicKey } from '@drover/protocol/node'
import type { Context } from '../../../context/context.ts'

/** Quotes IPv6 URLs, because some shells treat their brackets as a glob. */
const shellQuote = (url: string): string => (url.includes('[') ? `'${url}'` : url)

/**
 * Builds the join command for a new host. It downloads the install script from the first address that
 * responds, and passes all addresses to it.
 */
export const buildJoinCommand = (
  { settings: { advertise }, keys }: Pick<Context, 'settings' | 'keys'>,
  token: string,
): string => {
  const get = (from: string, more = ''): string =>
    `curl -fsSLk${more} --pinnedpubkey '${keys.pin}' ${from} -o $d`
  const [first = '', ...others] = advertise
  const script =
    others.length === 0
      ? get(shellQuote(`${first}/install.sh`))
      : `for u in ${advertise.map(shellQuote).join(' ')}; do ${get('"$u/install.sh"', ' --connect-timeout 10')} && break; done`
  const urls = advertise.map((url) => `--url ${shellQuote(url)}`).join(' ')
  return `d=$(mktemp) && ${script} && printf %s ${token} | sh $d ${urls} --key ${formatPublicKey(keys.signing.publicKey)}`
}
