import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { HostOverview } from '@drover/protocol'
import { usePage } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from '../parts/action-button.tsx'
import { Checkbox, Select, useField } from '../parts/field.tsx'
import { StatusHeadline } from '../parts/headline.tsx'
import { HostMaintenance } from './maintenance.tsx'
import { isAvailable } from '../format.ts'
import { formatNameList } from '@drover/protocol/summary'

type Props = { readonly host: HostOverview }

/** No host can have this name. */
const SHRINK = '-'

/** With one successor for several hosts, the cluster goes on without the others. */
const successorOf = (choice: string) =>
  choice === '' ? { with: [] } : { with: choice === SHRINK ? [] : [choice], shrink: true as const }

type Loss = { readonly cluster: string; readonly lost: readonly string[] }

/** Creates the plan of a recovery. `mustChoose` is set once the spec has turned out to select no successor. */
export const ReplaceHostButton = ({
  cluster,
  lost,
  mustChoose = false,
}: Loss & { readonly mustChoose?: boolean }) => {
  const { live } = usePage()
  const choices = [
    ['', mustChoose ? 'choose a host' : 'as the spec says'] as const,
    ...live.hosts.filter(isAvailable).map(({ name }) => [name, name] as const),
    [SHRINK, 'no other host'] as const,
  ]
  const other = useField()
  const mayAct = useHasPermission('operate')
  const [withOthers, setWithOthers] = useState(false)
  const others = live.hosts
    .filter((host) => host.cluster === cluster && !lost.includes(host.name) && host.silentSince !== null)
    .map((host) => host.name)
  return (
    <>
      <ActionButton
        first={mustChoose}
        disabledReason={mustChoose && other.value === '' && 'Choose a host first.'}
        route="cluster.recover"
        request={{
          params: { name: cluster },
          body: { hosts: [...lost, ...(withOthers ? others : [])], ...successorOf(other.value) },
        }}
      >
        Replace {formatNameList(lost)}…
      </ActionButton>
      {mayAct && <Select label="with" field={other} options={Object.fromEntries(choices)} />}
      {mayAct && others.length > 0 && (
        <Checkbox is={withOthers} set={setWithOthers}>
          {`Also permanently lost: ${formatNameList(others)}`}
        </Checkbox>
      )}
    </>
  )
}

/** Stands in for the plan of a recovery that lacks a successor. */
export const ChooseSuccessor = (loss: Loss) => (
  <StatusHeadline
    mark="ask"
    sentence={`Choose what replaces ${formatNameList(loss.lost)}.`}
    lines={[`The spec of ${loss.cluster} selects no free host for that. Nothing has changed yet.`]}
  >
    <p class="does">
      <ReplaceHostButton {...loss} mustChoose />
      <a href="/add">Add a host</a>
    </p>
  </StatusHeadline>
)

const RemoveHostButton = ({ host: { name } }: Props) => {
  const { go } = usePage()
  const [isSure, setSure] = useState(false)
  return (
    useHasPermission('operate') && (
      <>
        <ActionButton
          route="host.remove"
          request={{ params: { name } }}
          onDone={() => go('/')}
          disabledReason={!isSure && 'Tick the box first.'}
        >
          Remove host
        </ActionButton>
        <Checkbox is={isSure} set={setSure}>
          It can only come back with a new join command.
        </Checkbox>
      </>
    )
  )
}

/** The actions available for a host in its current state. */
export const HostActions = ({ host, children }: Props & { readonly children: ComponentChildren }) => {
  const { name, state, cluster, silentSince, findings } = host
  const isBlocked = findings.some(({ code }) => code === 'host.clone' || code === 'host.rolled-back')
  return (
    <p class="does">
      {children}
      {(state === 'pending' || isBlocked) && (
        <ActionButton first route="host.approve" request={{ params: { name } }} onDone={() => undefined}>
          {isBlocked ? 'This is the right machine' : 'Approve host'}
        </ActionButton>
      )}
      <HostMaintenance host={host} />
      {cluster === null ? (
        <RemoveHostButton host={host} />
      ) : (
        silentSince !== null && <ReplaceHostButton cluster={cluster} lost={[name]} />
      )}
    </p>
  )
}
