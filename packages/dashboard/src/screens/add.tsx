import { useState } from 'preact/hooks'
import type { InstallLine, LiveHost } from '@drover/protocol'
import { count } from '@drover/protocol/say'
import { useAnswer, usePage } from '../live/page.ts'
import { Act, useRight } from '../parts/act.tsx'
import { Answer } from '../parts/answer.tsx'
import { Command } from '../parts/command.tsx'
import { Choice, useField } from '../parts/field.tsx'
import { Mark } from '../parts/mark.tsx'
import { Part } from '../parts/part.tsx'
import { Table } from '../parts/table.tsx'
import { Time } from '../parts/text.tsx'
import { hardwareOf, moment } from '../words.ts'

const Fingerprint = ({ name }: { readonly name: string }) => (
  <code>{useAnswer('host.read', { params: { name } }).value?.fingerprint}</code>
)

const MOST = 20

const Arrived = ({ hosts }: { readonly hosts: readonly LiveHost[] }) => (
  <Part title="Arrived">
    <Table
      columns={[['Host'], ['Address'], ['Machine', 2], ['Fingerprint'], ['Arrived']]}
      rows={hosts
        .toSorted((a, b) => a.enrolledAt - b.enrolledAt)
        .map((host, at) => ({
          key: host.name,
          cells: () => [
            [<Mark is={host.cpus === 0 ? 'work' : 'well'} />, <a href={`/h/${host.name}`}>{host.name}</a>],
            host.ip || host.from,
            [hardwareOf(host), host.os].filter(Boolean).join(', '),
            at < MOST && <Fingerprint name={host.name} />,
            <Time at={host.enrolledAt} as="ago" />,
          ],
        }))}
    />
  </Part>
)

const NewLine = ({
  onLine,
  first,
}: {
  readonly onLine: (line: InstallLine) => void
  readonly first: boolean
}) => {
  const [machines, minutes, role, labels] = [useField('3'), useField('30'), useField('any'), useField()]
  const pairs = labels.value
    .split(/[\s,]+/)
    .filter(Boolean)
    .map((pair) => pair.split('='))
  const body = {
    count: Number(machines.value),
    forMinutes: Number(minutes.value),
    role: role.value as 'any',
    labels: Object.fromEntries(pairs) as Record<string, string>,
  }
  const whyNot =
    pairs.some(({ length }) => length !== 2) && 'Write labels as key=value, with commas between them.'
  return (
    <Part title="New install line">
      <div class="fields">
        <label>
          Machines <input inputMode="numeric" {...machines} />
        </label>
        <Choice label="Valid for" field={minutes} among={{ 30: '30 min', 120: '2 h', 1440: '1 d' }} />
        <Choice label="Allowed role" field={role} among={{ any: 'any', server: 'server', agent: 'agent' }} />
        <label class="wide">
          Labels <input placeholder="role=worker, site=hall-4" {...labels} />
        </label>
        <div>
          <Act first={first} route="token.make" ask={{ body }} onDone={onLine} whyNot={whyNot}>
            Create line
          </Act>
        </div>
      </div>
    </Part>
  )
}

/** The screen that creates a join command and lists the hosts that enrol with it. */
export const Add = () => {
  const [{ live, now }, [line, setLine], mayAdd] = [
    usePage(),
    useState<InstallLine | null>(null),
    useRight('operate'),
  ]
  const arrived = live.hosts.filter(({ joinToken }) => joinToken === line?.token.id)
  if (!mayAdd) return <Answer sentence="An operator or an admin can add hosts." />
  return (
    <>
      {line === null || line.expiresAt <= now ? (
        <Answer
          sentence="Create an install line for new hosts."
          lines={line === null ? [] : ['The last one has run out.']}
        />
      ) : (
        <Answer
          sentence="Run this install line on each new machine, as root."
          lines={[
            `It works for ${count(line.uses, 'machine')} until ${moment(line.expiresAt, now)} and installs only the Drover agent; k3s comes later, with a plan.`,
          ]}
        >
          <Command text={line.line} />
        </Answer>
      )}
      {arrived.length > 0 && <Arrived hosts={arrived} />}
      <NewLine onLine={setLine} first={line === null} />
    </>
  )
}
