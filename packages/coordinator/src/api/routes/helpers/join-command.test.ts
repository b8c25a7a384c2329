import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateSigningPair, signingKeyFromSeed } from '@drover/protocol/node'
import { afterAll, expect, it } from 'vitest'
import { buildJoinCommand } from './join-command.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-line-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** A fake curl. Only one address responds, with a script that prints its input and arguments. */
const CURL = `#!/bin/sh
for one; do last=$one; case $one in https://*) url=$one ;; esac; done
[ "$url" = "$ANSWERS/install.sh" ] || exit 7
printf '%s\\n' 'echo "$(cat) $*"' >"$last"
`
writeFileSync(join(folder, 'curl'), CURL, { mode: 0o755 })

const keys = { pin: 'sha256//AAAA', signing: signingKeyFromSeed(generateSigningPair().secret) }

/**
 * Runs the join command with one working address. Returns the install script's input and arguments, or null
 * if the command fails.
 */
const runJoinCommand = (advertise: readonly string[], answers: string): string | null => {
  const line = buildJoinCommand({ settings: { advertise }, keys } as never, 'TOKEN')
  const env = { PATH: `${folder}:${process.env['PATH'] ?? ''}`, TMPDIR: folder, ANSWERS: answers }
  try {
    return execFileSync('sh', ['-c', line], { env, encoding: 'utf8' })
      .replace(/drvk1_\S+/, 'KEY')
      .trim()
  } catch {
    return null
  }
}

it.each<[string, { readonly advertise: readonly string[]; readonly answers: string }, string | null]>([
  [
    'one address',
    { advertise: ['https://a:8443'], answers: 'https://a:8443' },
    'TOKEN --url https://a:8443 --key KEY',
  ],
  [
    'several, of which the second answers',
    { advertise: ['https://a:8443', 'https://[fd00::1]:8443'], answers: 'https://[fd00::1]:8443' },
    'TOKEN --url https://a:8443 --url https://[fd00::1]:8443 --key KEY',
  ],
  ['several, of which none answers', { advertise: ['https://a:8443', 'https://b:8443'], answers: '' }, null],
])(
  'the join command installs from the first coordinator address that responds, or fails: %s',
  (_what, { advertise, answers }, wanted) => {
    expect(runJoinCommand(advertise, answers)).toBe(wanted)
  },
)
