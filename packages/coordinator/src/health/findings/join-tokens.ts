import { createMessage, DAY_MS, type Finding, type Time } from '@drover/protocol'
import { formatUtcDate, pluralize } from '@drover/protocol/summary'
import { finding } from '../../core/planner/finding.ts'
import { warning } from './levels.ts'
import type { Context } from '../../fleet/context.ts'
import { type JoinRightExpiries, readJoinRightExpiries } from '../../store/auth/api-tokens.ts'
import {
  isLongLived,
  type JoinTokenRow,
  readJoinTokenPin,
  readOpenJoinTokens,
} from '../../store/auth/join-tokens.ts'

type Deps = Pick<Context, 'db' | 'keys' | 'wallTime'>

const NOTICE_MS = 14 * DAY_MS
/** Replacing a stored join command may mean rebuilding an image, so the alert comes a week ahead. */
const ALERT_MS = 7 * DAY_MS

/** Returns the command that creates a token with the same options. */
const replacementCommand = (row: JoinTokenRow): string =>
  [
    'drover join-command',
    `--for ${String(Math.ceil((row.expiresAt - row.createdAt) / DAY_MS))}d`,
    `--count ${String(row.usesLeft)}`,
    ...row.cidrs.map((cidr) => `--cidr ${cidr}`),
    `--approve ${row.approve}`,
    ...(row.role === 'any' ? [] : [`--role ${row.role}`]),
    ...(row.cluster === null ? [] : [`--cluster ${row.cluster}`]),
    ...(row.replaces === null ? [] : [`--replace ${row.replaces}`]),
    ...Object.entries(row.labels).map(([key, value]) => `--label ${key}=${value}`),
  ].join(' ')

/** Returns when a join token stops working: at its own expiry, or with its creator's last API token. */
export const joinTokenUsableUntil = (row: JoinTokenRow, rights: JoinRightExpiries): Time =>
  Math.min(row.expiresAt, rights.get(row.createdBy) ?? row.createdAt)

const findProblem = async (context: Deps, row: JoinTokenRow, until: Time): Promise<Finding | null> => {
  const { id, createdBy: name, creatorRole: role = 'operator' } = row
  const command = replacementCommand(row)
  const pin = await readJoinTokenPin(context.db, id)
  if (pin !== null && pin !== context.keys.pin) return warning('finding.join-token-old-pin', { id, command })
  const leftMs = until - context.wallTime()
  if (leftMs > NOTICE_MS) return null
  if (leftMs <= 0) return warning('finding.join-token-no-creator', { id, name, role })
  const date = formatUtcDate(until)
  // A token for a few days would otherwise cause an alert as soon as it is created.
  const level = leftMs <= Math.min(ALERT_MS, (row.expiresAt - row.createdAt) / 2) ? 'asks' : 'note'
  // A new API token that gains less than a day isn't worth suggesting.
  return row.expiresAt - until > DAY_MS
    ? finding(level, createMessage('finding.join-token-creator-ends', { id, name, role, date }))
    : finding(
        level,
        createMessage('finding.join-token-ends', { id, date, uses: pluralize(row.usesLeft, 'use'), command }),
      )
}

/** Reports the long-lived join tokens that have uses left, and have stopped working or soon will. */
export const findJoinTokenProblems = async (context: Deps): Promise<Finding[]> => {
  const rows = (await readOpenJoinTokens(context.db, context.wallTime())).filter(isLongLived)
  const rights = await readJoinRightExpiries(context.db)
  const problems = rows.map((row) => findProblem(context, row, joinTokenUsableUntil(row, rights)))
  return (await Promise.all(problems)).filter((one) => one !== null)
}
