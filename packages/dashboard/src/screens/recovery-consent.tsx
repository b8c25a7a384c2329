import type { CoordinatorRecovery, PlannedRecovery } from '@drover/protocol'
import { claimsStartingEmpty, formatNameList } from '@drover/protocol/summary'
import type { RouteInput } from '@drover/protocol/routes'
import { usePage, useQuery } from '../live/page-context.ts'
import { useHasPermission } from '../parts/action-button.tsx'
import { Checkbox } from '../parts/field.tsx'

export type Consent = Omit<RouteInput<'forecast.approve'>['body'], 'hash'>

type Props = {
  readonly recovery: PlannedRecovery
  readonly consent: Consent
  readonly set: (consent: Consent) => void
}

const describeHold = ({ differences }: CoordinatorRecovery): string => {
  const changes = formatNameList(differences.map(({ host, what }) => `${what} on ${host}`))
  return `Turn repair and pruning back on. Changed since the coordinator's backup: ${changes || 'nothing'}.`
}

/** A replica that fetches its data from the others is better off without an old backup. */
const WithoutBackup = ({ recovery, consent, set }: Props) => {
  const { emptyClaims = [] } = consent
  const claims = recovery.claims.filter(({ outcome }) => outcome === 'restored' || outcome === 'unknown')
  const choose = (claim: string, is: boolean): void => {
    const chosen = is ? [...emptyClaims, claim] : emptyClaims.filter((one) => one !== claim)
    set({ ...consent, emptyClaims: chosen.length === 0 ? undefined : chosen })
  }
  return (
    claims.length > 0 && (
      <details>
        <summary>Start a replica empty</summary>
        {claims.map(({ claim }) => (
          <Checkbox is={emptyClaims.includes(claim)} set={(is) => choose(claim, is)}>
            {`Start ${claim} with no data, instead of restoring its backup.`}
          </Checkbox>
        ))}
      </details>
    )
  )
}

/** Offers what the approval of a recovery doesn't include unless an admin ticks it. */
export const RecoveryConsent = ({ recovery, consent, set }: Props) => {
  const isAdmin = useHasPermission('admin')
  const { session } = usePage()
  const hold = useQuery('recovery.read', isAdmin && session.cluster === null ? {} : null).value
  const empty = claimsStartingEmpty(recovery)
  if (!isAdmin)
    return (
      recovery.claims.some(({ outcome }) => outcome !== 'kept') && (
        <p class="soft">The volumes then wait for an admin.</p>
      )
    )
  return (
    <>
      {empty.length > 0 && (
        <Checkbox
          is={consent.startEmpty === true}
          set={(is) => set({ ...consent, startEmpty: is || undefined })}
        >
          {`Start ${formatNameList(empty)} with no data.`}
        </Checkbox>
      )}
      <WithoutBackup recovery={recovery} consent={consent} set={set} />
      {hold?.held === true && (
        <Checkbox
          is={consent.endHold !== undefined}
          set={(is) => set({ ...consent, endHold: is ? hold.digest : undefined })}
        >
          {describeHold(hold)}
        </Checkbox>
      )}
    </>
  )
}
