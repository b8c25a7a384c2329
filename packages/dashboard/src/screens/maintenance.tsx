import { useState } from 'preact/hooks'
import type { HostOverview } from '@drover/protocol'
import type { RouteResponse } from '@drover/protocol/routes'
import { ensureFullStop, pluralize } from '@drover/protocol/summary'
import { useQuery, usePollingRound } from '../live/page-context.ts'
import { ActionButton, ConfirmButton, useHasPermission } from '../parts/action-button.tsx'
import { Section } from '../parts/section.tsx'
import { FormattedText } from '../parts/text.tsx'
import { capitalize } from '../format.ts'

const RebootOutcome = ({ state, message, remedy }: RouteResponse<'maintenance.read-reboot'>) =>
  state === 'done' ? (
    <span role="status">It has rebooted.</span>
  ) : (
    <span role="status" class="lost">
      <FormattedText>{`${ensureFullStop(capitalize(message ?? ''))} ${remedy ?? ''}`}</FormattedText>
    </span>
  )

/**
 * Reboots a host that is in no cluster. Such a reboot has no plan, so this component asks for confirmation
 * and shows the progress itself.
 */
const RebootFreeHost = ({ host: { name, silentSince } }: { readonly host: HostOverview }) => {
  const [id, setId] = useState<string | null>(null)
  const request = id === null ? null : { params: { name, id } }
  const reboot = useQuery('maintenance.read-reboot', request, usePollingRound()).value
  const hasEnded = reboot?.state === 'done' || reboot?.state === 'failed'
  if (id !== null && !hasEnded) return <span role="status">Rebooting…</span>
  return (
    <>
      {silentSince === null && (
        <ConfirmButton
          label="Reboot…"
          route="maintenance.reboot-host"
          request={{ params: { name }, body: {} }}
          onDone={(started) => setId(started.id)}
        >
          Reboot {name} now
        </ConfirmButton>
      )}
      {hasEnded && <RebootOutcome {...reboot} />}
    </>
  )
}

/** The buttons that plan a drain, uncordon, reboot or OS update of one host. */
export const HostMaintenance = ({ host }: { readonly host: HostOverview }) => {
  const { name, cluster, state, silentSince, cordoned } = host
  if (!useHasPermission('operate') || state !== 'active') return null
  if (cluster === null) return <RebootFreeHost key={name} host={host} />
  const request = { params: { name: cluster }, body: { hosts: [name] } }
  return (
    <>
      <ActionButton route="maintenance.drain" request={request}>
        Drain…
      </ActionButton>
      {cordoned && (
        <ActionButton route="maintenance.uncordon" request={request}>
          Uncordon…
        </ActionButton>
      )}
      {silentSince === null && (
        <>
          <ActionButton route="maintenance.reboot" request={request}>
            Reboot…
          </ActionButton>
          <ActionButton route="os-update.plan" request={request}>
            Install OS updates…
          </ActionButton>
        </>
      )}
    </>
  )
}

type ClusterProps = { readonly name: string; readonly hosts: readonly HostOverview[] }

/** The maintenance buttons that act on all hosts of a cluster. */
export const ClusterMaintenance = ({ name, hosts }: ClusterProps) => {
  const request = { params: { name }, body: {} }
  const needsReboot = hosts.some(({ rebootPending }) => rebootPending)
  const cordoned = hosts.filter((host) => host.cordoned).length
  return (
    useHasPermission('operate') && (
      <Section title="Maintenance">
        <p class="does">
          {needsReboot && (
            <ActionButton route="maintenance.reboot" request={{ ...request, body: { ifNeeded: true } }}>
              Reboot where needed…
            </ActionButton>
          )}
          {cordoned > 0 && (
            <ActionButton route="maintenance.uncordon" request={request}>
              Uncordon {pluralize(cordoned, 'host')}…
            </ActionButton>
          )}
          <ActionButton route="os-update.plan" request={request}>
            Install OS updates…
          </ActionButton>
          <ActionButton route="maintenance.reboot" request={request}>
            Reboot all hosts…
          </ActionButton>
          <ActionButton route="maintenance.drain" request={request}>
            Drain all hosts…
          </ActionButton>
        </p>
      </Section>
    )
  )
}
