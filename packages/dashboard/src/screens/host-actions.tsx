import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { HostOverview } from '@drover/protocol'
import { usePage } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from '../parts/action-button.tsx'
import { Checkbox, Select, useField } from '../parts/field.tsx'
import { HostMaintenance } from './maintenance.tsx'
import { isAvailable } from '../format.ts'

type Props = { readonly host: HostOverview }

/** Creates a plan to replace a lost host with another one. */
export const ReplaceHostButton = ({ host: { name } }: Props) => {
  const { live } = usePage()
  const other = useField()
  const mayAct = useHasPermission('operate')
  const free = live.hosts.filter(isAvailable)
  const options = Object.fromEntries([
    ['', 'as the spec says'],
    ...free.map((host) => [host.name, host.name]),
  ]) as Record<string, string>
  return (
    <>
      <ActionButton
        route="host.replace"
        request={{ params: { name }, body: other.value === '' ? {} : { with: other.value } }}
      >
        Replace host…
      </ActionButton>
      {mayAct && free.length > 0 && <Select label="with" field={other} options={options} />}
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
