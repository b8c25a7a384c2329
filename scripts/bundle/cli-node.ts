import { readFileSync } from 'node:fs'

const launcher = readFileSync(new URL('../../deploy/launcher.sh', import.meta.url), 'utf8')

/** The oldest Node that the CLI runs on. The launcher defines it, because it must check it without Node. */
export const MIN_CLI_NODE = /^MIN_NODE=(.+)$/m.exec(launcher)?.[1] ?? ''
