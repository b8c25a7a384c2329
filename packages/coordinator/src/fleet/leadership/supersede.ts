// A coordinator stops for good when something signed with its own key shows a later term.
import { DroverError, formatMessage, remedyFor } from '@drover/protocol'
import { toVerifyKey, verifyEpochStatement } from '@drover/protocol/node'
import type { Summary } from '@drover/protocol/summary'
import { type EpochStatement, isLaterTerm, type SignedEpochStatement } from '@drover/protocol/wire'
import { commit } from '../commit.ts'
import type { ChangeDeps, Context } from '../context.ts'
import type { TrackedAlert } from '../../core/notify/alerts.ts'
import type { FleetState } from '../state/fleet-state.ts'
import { findSuperseded } from '../state/recovery.ts'

type Deps = ChangeDeps & Pick<Context, 'epoch' | 'keys' | 'log' | 'hub'>

const explain = (state: FleetState): { readonly problem: string; readonly remedy: string } | null => {
  const message = findSuperseded(state)[0]?.said
  return message === undefined ? null : { problem: formatMessage(message), remedy: remedyFor(message) ?? '' }
}

export const logSuperseded = ({ state, log }: Pick<Context, 'state' | 'log'>): void => {
  const text = explain(state)
  if (text !== null) log.error({}, `${text.problem}: ${text.remedy}`)
}

export const assertNotSuperseded = (state: FleetState): void => {
  const text = explain(state)
  if (text !== null) throw new DroverError('resource.conflict', `${text.problem}: ${text.remedy}`)
}

/**
 * Returns what a superseded coordinator alerts about, or null if it isn't superseded. Its hosts have left, so
 * it neither reports them as unreachable nor resolves the alerts that it has sent.
 */
export const supersededAlertCauses = (
  state: FleetState,
  alerts: readonly TrackedAlert[],
): readonly Summary[] | null => {
  const text = explain(state)
  if (text === null) return null
  const own: Summary = {
    kind: 'finding',
    mark: 'ask',
    cluster: null,
    about: ['finding.superseded'],
    sentence: `Drover needs attention: ${text.problem}.`,
    lines: [`To fix it, ${text.remedy}`],
    to: null,
  }
  return [own, ...alerts.filter(({ isTold, goneAt }) => isTold && goneAt === null).map(({ cause }) => cause)]
}

const isNews = ({ state, epoch }: Deps, other: EpochStatement): boolean => {
  const known = state.recovery.superseded
  if (known === null) return isLaterTerm(other.epoch, epoch)
  if (other.endpoints.length === 0) return isLaterTerm(other.epoch, known.epoch)
  return known.endpoints.length === 0 ? !isLaterTerm(known.epoch, other.epoch) : other.epoch > known.epoch
}

const supersede = (context: Deps, other: EpochStatement): Promise<void> =>
  context.withLock(async () => {
    const { state } = context
    if (!isNews(context, other)) return
    const before = explain(state)?.problem
    const at = context.now()
    // Stop before the commit, so that a full disk can't keep this coordinator active.
    state.recovery.superseded = { ...other, at: state.recovery.superseded?.at ?? at }
    state.recovery.redirects.clear()
    for (const session of context.hub().sessions()) session.close(1001)
    context.wake(null)
    const news = explain(state)?.problem === before ? [] : findSuperseded(state)
    if (news.length > 0) logSuperseded(context)
    await commit(context, {
      settings: [{ key: 'superseded', value: state.recovery.superseded }],
      events: news.map(({ said: message }) => ({ at, said: message })),
    }).catch((error: unknown) => context.log.error({ error }, "the takeover can't be stored"))
  })

/** Stops this coordinator if the statement is of a later term. Returns false if its signature is wrong. */
export const receiveEpochStatement = async (
  context: Deps,
  signed: SignedEpochStatement,
): Promise<boolean> => {
  const key = toVerifyKey(context.keys.signing.publicKey)
  const statement = key === null ? null : verifyEpochStatement(signed, key)
  if (statement !== null && isNews(context, statement)) await supersede(context, statement)
  return statement !== null
}

/** Stops this coordinator if a host or target holds a backup that was signed in a later term. */
export const supersedeOnNewerBackup = async (context: Deps): Promise<void> => {
  let epoch = 0
  for (const { copies } of context.state.backupLocations.values())
    for (const { manifest } of copies.values()) epoch = Math.max(epoch, manifest.epoch)
  if (isNews(context, { epoch, endpoints: [] })) await supersede(context, { epoch, endpoints: [] })
}
