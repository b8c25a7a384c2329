import { useState } from 'preact/hooks'
import type { LiveHost } from '@drover/protocol'
import { usePage } from '../live/page.ts'
import { Act, useRight } from '../parts/act.tsx'
import { Choice, Tick, useField } from '../parts/field.tsx'

type Props = { readonly host: LiveHost }

/** Creates a plan to replace a lost host with another one. */
export const Replace = ({ host: { name } }: Props) => {
  const [{ live }, other, mayAct] = [usePage(), useField(), useRight('operate')]
  const free = live.hosts.filter(
    ({ cluster, state, silentSince }) => cluster === null && state === 'active' && silentSince === null,
  )
  const among = Object.fromEntries([
    ['', 'as the spec says'],
    ...free.map((host) => [host.name, host.name]),
  ]) as Record<string, string>
  return (
    <>
      <Act
        route="host.replace"
        ask={{ params: { name }, body: other.value === '' ? {} : { with: other.value } }}
      >
        Plan a replacement
      </Act>
      {mayAct && free.length > 0 && <Choice label="with" field={other} among={among} />}
    </>
  )
}

const Remove = ({ host: { name } }: Props) => {
  const [{ go }, [isSure, setSure]] = [usePage(), useState(false)]
  return (
    useRight('operate') && (
      <>
        <Act
          route="host.remove"
          ask={{ params: { name } }}
          onDone={() => go('/')}
          whyNot={!isSure && 'Tick the box first.'}
        >
          Remove it
        </Act>
        <Tick is={isSure} set={setSure}>
          It can only come back with a new install line.
        </Tick>
      </>
    )
  )
}

/** The actions available for a host in its current state. */
export const HostActions = ({ host }: Props) => {
  const { name, state, cluster, silentSince, findings } = host
  const isHeld = findings.some(({ code }) => code === 'host.clone' || code === 'host.rolled-back')
  return (
    <p class="does">
      {(state === 'pending' || isHeld) && (
        <Act first route="host.approve" ask={{ params: { name } }} onDone={() => undefined}>
          {isHeld ? 'This is the right machine' : 'Let it in'}
        </Act>
      )}
      {cluster === null ? <Remove host={host} /> : silentSince !== null && <Replace host={host} />}
    </p>
  )
}
