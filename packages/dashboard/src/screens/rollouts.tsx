import type { RolloutResponse, RolloutState } from '@drover/protocol/rollouts'
import type { StatusIconKind } from '@drover/protocol/summary'
import { capitalize, formatCounts } from '../format.ts'
import { usePage, usePollingRound, useQuery } from '../live/page-context.ts'
import { ActionButton, ConfirmButton, useHasPermission } from '../parts/action-button.tsx'
import { Loading, StatusHeadline } from '../parts/headline.tsx'
import { Section } from '../parts/section.tsx'
import { Table, TableSection } from '../parts/table.tsx'
import { Time } from '../parts/text.tsx'

const STATE_ICONS: Partial<Record<RolloutState, StatusIconKind>> = {
  running: 'work',
  stopped: 'ask',
  done: 'done',
}

/** The screen that lists rollouts, newest first. */
export const RolloutListScreen = () => {
  const { value } = useQuery('rollout.list', {}, usePollingRound())
  if (value === null) return <Loading />
  const rows = value.map((rollout) => ({
    key: rollout.id,
    cells: () => [
      <a href={`/rollouts/${rollout.id}`}>{rollout.title}</a>,
      rollout.state,
      formatCounts(rollout.counts),
      <Time at={rollout.createdAt} />,
    ],
  }))
  return (
    <>
      <StatusHeadline
        sentence={rows.length === 0 ? 'There are no rollouts.' : 'Rollouts'}
        lines={['A rollout changes many clusters in waves. To start one: `drover apply -f FOLDER`']}
      />
      <TableSection
        title="Newest first"
        columns={[['Change', 2], ['State'], ['Clusters', 2], ['Created']]}
        rows={rows}
      />
    </>
  )
}

type ControlProps = { readonly rollout: RolloutResponse; readonly onDone: () => void }

const Controls = ({ rollout: { id, state }, onDone }: ControlProps) => {
  const request = { params: { id } }
  if (!useHasPermission('operate') || state === 'done' || state === 'cancelled') return null
  return (
    <div class="does">
      {(state === 'running' || state === 'postponed') && (
        <ActionButton route="rollout.pause" request={request} onDone={onDone}>
          Pause
        </ActionButton>
      )}
      {(state === 'paused' || state === 'stopped') && (
        <ActionButton
          first
          route="rollout.resume"
          request={{ ...request, body: { skip: [] } }}
          onDone={onDone}
        >
          Resume
        </ActionButton>
      )}
      <ConfirmButton label="Cancel…" route="rollout.cancel" request={request} onDone={onDone}>
        Cancel the rollout; begun changes finish
      </ConfirmButton>
    </div>
  )
}

/** The screen of one rollout, with each cluster's state. */
export const RolloutScreen = () => {
  const params = { id: usePage().place.name }
  const { value, again } = useQuery('rollout.read', { params }, usePollingRound())
  if (value === null) return <Loading />
  const rows = value.items.map(({ name, cluster, state, wave, isCanary, message }) => ({
    key: name,
    cells: () => [
      cluster === null ? name : <a href={`/c/${cluster}`}>{name}</a>,
      state,
      isCanary ? 'canary' : wave,
      message?.text,
    ],
  }))
  return (
    <>
      <StatusHeadline
        mark={STATE_ICONS[value.state] ?? 'wait'}
        sentence={`${capitalize(value.title)}: ${value.state}.`}
        lines={[
          formatCounts(value.counts),
          ...(value.message?.text === undefined ? [] : [value.message.text]),
        ]}
      >
        <Controls rollout={value} onDone={again} />
      </StatusHeadline>
      <Section title={value.id}>
        <Table columns={[['Cluster'], ['State'], ['Wave'], ['Details', 3]]} rows={rows} />
      </Section>
    </>
  )
}
