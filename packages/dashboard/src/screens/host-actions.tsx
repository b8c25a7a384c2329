import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { HostOverview } from '@drover/protocol'
import { usePage } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from '../parts/action-button.tsx'
import { Checkbox, Select, useField } from '../parts/field.tsx'
import { HostMaintenance } from './maintenance.tsx'
import { isAvailable } from '../format.ts'
import { formatNameList } from '@drover/protocol/summary'

type Props = { readonly host: HostOverview }

/** No host can have this name. */
const SHRINK = '-'

/** With one successor for several hosts, the cluster goes on without the others. */
const successorOf = (choice: string) =>
  choice === '' ? { with: [] } : { with: choice === SHRINK ? [] : [choice], shrink: true as const }

/** Creates the plan of a recovery from the loss of this host. */
export const ReplaceHostButton = ({ host: { name, cluster } }: Props) => {
  const { live } = usePage()
  const other = useField()
  const mayAct = useHasPermission('operate')
  const [withOthers, setWithOthers] = useState(false)
  const free = live.hosts.filter(isAvailable)
  const others = live.hosts
    .filter((host) => host.cluster === cluster && host.name !== name && host.silentSince !== null)
    .map((host) => host.name)
  const options = Object.fromEntries([
    ['', 'as the spec says'],
    [SHRINK, 'no other host'],
    ...free.map((host) => [host.name, host.name]),
  ]) as Record<string, string>
  return (
    <>
      <ActionButton
        route="cluster.recover"
        request={{
          params: { name: cluster ?? '' },
          body: { hosts: [name, ...(withOthers ? others : [])], ...successorOf(other.value) },
        }}
      >
        Replace host…
      </ActionButton>
      {mayAct && <Select label="with" field={other} options={options} />}
      {mayAct && others.length > 0 && (
        <Checkbox is={withOthers} set={setWithOthers}>
          {`Also permanently lost: ${formatNameList(others)}`}
        </Checkbox>
      )}
    </>
  )
}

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
        silentSince !== null && <ReplaceHostButton host={host} />
      )}
    </p>
  )
}
