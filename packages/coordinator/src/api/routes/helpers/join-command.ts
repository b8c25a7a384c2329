import { shellQuote } from '@drover/protocol'
import { formatPublicKey } from '@drover/protocol/node'
import type { Context } from '../../../fleet/context.ts'

// These patterns match curl's exit code, a comma and its message. `is_temporary` in deploy/install.sh has the
// same ones.
/** A proxy that refuses to connect, or a port that doesn't speak TLS. */
const REFUSED = '*response?40[37]*|*code?40[37]*|35,*wrong*'
/** No DNS or connection yet, a timeout, a broken connection, or a busy server. */
const TEMPORARY = '[567],*|[12]8,*|35,*|5[256],*|22,*429*|22,*50[234]*'

/**
 * Builds the join command for a new host. It downloads the install script from the first address that
 * responds, and passes all addresses to it. It retries until one responds, unless one fails permanently.
 *
 * People paste it into their own shell, so it exits only from a subshell and has no `!`. They append options,
 * so the installer comes last. They also paste it into YAML, so it has no `: ` or ` #`.
 */
export const buildJoinCommand = (
  { settings: { advertise }, keys }: Pick<Context, 'settings' | 'keys'>,
  token: string,
  releaseKey: string | null = null,
): string => {
  const addresses = advertise.map(shellQuote)
  const attempt = [
    `e=$(curl -fsSLk -m 30 --connect-timeout 10 --pinnedpubkey '${keys.pin}' "$u/install.sh" -o $d 2>&1) && exit`,
    's=$?',
    `case $s,$e in ${REFUSED}) p=$s;; ${TEMPORARY}) e="Waiting for $u ($e)";; *) p=$s;; esac`,
    'echo "$e"',
  ].join('; ')
  const round = `for u in ${addresses.join(' ')}; do ${attempt}; done; [ $p ] || sleep 5`
  const download = `(p=; until [ $p ]; do ${round}; done; echo "Fix that, or get a new command from 'drover join-command'."; exit $p) >&2`
  const urls = addresses.map((url) => `--url ${url}`).join(' ')
  const pinning = releaseKey === null ? '' : ` --release-key ${releaseKey}`
  return `d=$(mktemp) && ${download} && printf %s ${token} | sh $d ${urls} --key ${formatPublicKey(keys.signing.publicKey)}${pinning}`
}
