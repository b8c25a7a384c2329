import type { Message } from '@drover/protocol'

/**
 * Returns a message as one line without its wording, such as `finding.disk free=2047 host=one need=2048`. Use
 * it for messages that a planner scenario prints, so that rewording one changes only the scenarios.
 */
export const codeAndArgs = ({ code, args }: Message): string =>
  [
    code,
    ...Object.entries(args)
      .map(([name, value]) => `${name}=${String(value)}`)
      .toSorted(),
  ].join(' ')
