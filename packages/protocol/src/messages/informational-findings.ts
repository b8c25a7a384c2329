import type { Message } from '../message.ts'

const NO_ACTION = 'nothing to do'

/**
 * The remedy, "nothing to do", for each finding that is purely informational. This table is separate so that
 * the web page can bundle it without all the other remedies.
 */
export const INFORMATIONAL_REMEDIES = {
  'finding.certificates-renewed': NO_ACTION,
  'finding.cni-addon': NO_ACTION,
  'finding.even.meant': NO_ACTION,
  'finding.goes-back': NO_ACTION,
  'finding.other-first': NO_ACTION,
  'finding.reboot-planned': NO_ACTION,
  'finding.restore-age': NO_ACTION,
  'finding.restore-latest': NO_ACTION,
  'finding.restore-seed': NO_ACTION,
  'finding.restore-stale-nodes': NO_ACTION,
  'finding.rtt.meant': NO_ACTION,
  'finding.tokens-kept': NO_ACTION,
  'finding.vip-one': NO_ACTION,
} as const

/** True for a finding whose remedy only says that there is nothing to do. */
export const isInformationalFinding = ({ code }: Message): boolean =>
  Object.hasOwn(INFORMATIONAL_REMEDIES, code)
