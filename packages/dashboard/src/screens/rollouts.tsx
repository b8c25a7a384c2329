import type { RolloutItemResponse, RolloutResponse, RolloutState } from '@drover/protocol/rollouts'
import { formatNameList, type StatusIconKind } from '@drover/protocol/summary'
import { capitalize, formatCounts } from '../format.ts'
import { usePage, usePollingRound, useQuery } from '../live/page-context.ts'
import { ActionButton, ConfirmButton, useHasPermission } from '../parts/action-button.tsx'
import { Loading, StatusHeadline } from '../parts/headline.tsx'
import { Section } from '../parts/section.tsx'
import { Table, TableSection } from '../parts/table.tsx'
import { FormattedText, Time } from '../parts/text.tsx'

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

const hasEnded = ({ state }: RolloutResponse): boolean => state === 'done' || state === 'cancelled'

const ItemActions = ({
  rollout,
  item: { name, state, run },
  onDone,
}: ControlProps & { readonly item: RolloutItemResponse }) => {
  const { go } = usePage()
  const maySkip = useHasPermission('operate') && !hasEnded(rollout)
  return (
    <span class="links">
      {run !== null && (
        <ActionButton
          route="run.read"
          request={{ params: { id: run } }}
          onDone={({ cluster, forecast }) => go(`/c/${cluster}/plan/${forecast}`)}
        >
          See its run
        </ActionButton>
      )}
      {maySkip && ['pending', 'postponed', 'failed'].includes(state) && (
        <ConfirmButton
          label="Skip…"
          route="rollout.skip"
          request={{ params: { id: rollout.id }, body: { names: [name] } }}
          onDone={onDone}
        >
          Skip {name}
        </ConfirmButton>
      )}
    </span>
  )
}

const Controls = ({ rollout, onDone }: ControlProps) => {
  const { id, state, items, message } = rollout
  const request = { params: { id } }
  if (!useHasPermission('operate') || hasEnded(rollout)) return null
  const skip = items
    .filter((item) => item.state === 'failed' || item.name === message?.args['name'])
    .map(({ name }) => name)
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
      {state === 'stopped' && skip.length > 0 && (
        <ActionButton route="rollout.resume" request={{ ...request, body: { skip } }} onDone={onDone}>
          Go on without {formatNameList(skip)}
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
  const rows = value.items.map((item) => ({
    key: item.name,
    cells: () => [
      item.cluster === null ? item.name : <a href={`/c/${item.cluster}`}>{item.name}</a>,
      item.state,
      item.isCanary ? 'canary' : item.wave,
      <FormattedText>{item.message?.text ?? ''}</FormattedText>,
      <ItemActions rollout={value} item={item} onDone={again} />,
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
        <Table columns={[['Cluster'], ['State'], ['Wave'], ['Details', 2], ['Actions']]} rows={rows} />
      </Section>
    </>
  )
}
