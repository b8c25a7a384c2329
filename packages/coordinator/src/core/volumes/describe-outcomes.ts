import { formatNameList, type RequestParams } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import type { ClaimOutcome } from '@drover/protocol/volumes'

const offerConsistent = ({ backup }: Pick<ClaimOutcome, 'backup'>, now: number): string =>
  backup?.consistent === undefined
    ? ''
    : ` That backup is inconsistent. If its data is damaged, restore the consistent backup ${backup.consistent.id} of ${formatDuration(Math.max(0, now - backup.consistent.at))} ago afterwards.`

const describeRestore = ({ claim, host = '', backup }: ClaimOutcome, now: number): string => {
  const at = backup?.at ?? now
  const time = new Date(at).toISOString().slice(0, 19).replace('T', ' ')
  const why = backup?.isLastFull === true ? ' It has shrunk since, so its newer backups are not used.' : ''
  return `${claim} loses the writes since ${time} UTC, ${formatDuration(Math.max(0, now - at))} ago, and is restored on ${host}.${why}${offerConsistent({ backup }, now)}`
}

const describeLoss = (one: ClaimOutcome, now: number): string => {
  const { claim, outcome, host = '', reason = '' } = one
  if (outcome === 'restored') return describeRestore(one, now)
  return outcome === 'empty'
    ? `${claim} has no backup, so its data is lost. If you agree, it starts empty on ${host}.`
    : `${claim} is unknown: ${reason}.`
}

/** Says what a recovery does with each claim, in sentences. */
export const describeClaimOutcomes = (
  { claims, isListed }: Pick<RequestParams<'recover'>, 'claims' | 'isListed'>,
  now: number,
): readonly string[] => {
  const kept = claims.filter(({ outcome }) => outcome === 'kept').map(({ claim }) => claim)
  return [
    ...claims.filter(({ outcome }) => outcome !== 'kept').map((one) => describeLoss(one, now)),
    ...(kept.length === 0
      ? []
      : [`${formatNameList(kept, 20)} ${kept.length === 1 ? 'keeps its' : 'keep their'} data.`]),
    ...(isListed ? [] : ['Any other claim of the lost hosts is restored if it turns out to have a backup.']),
  ]
}
