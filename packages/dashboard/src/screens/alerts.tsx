import { useState } from 'preact/hooks'
import type { NotificationChannelResponse, NotificationFormat } from '@drover/protocol'
import type { RouteResponse } from '@drover/protocol/routes'
import { formatList } from '@drover/protocol/summary'
import { useQuery, usePollingRound } from '../live/page-context.ts'
import { ActionButton, ConfirmButton, useHasPermission } from '../parts/action-button.tsx'
import { CopyableCommand, Time } from '../parts/text.tsx'
import { ClusterSelect, Select, useField, TextField } from '../parts/field.tsx'
import { Loading, StatusHeadline } from '../parts/headline.tsx'
import { Section } from '../parts/section.tsx'
import { type TableRow, TableSection } from '../parts/table.tsx'

type AddedChannel = RouteResponse<'receiver.add'>

const FORMAT_LABELS: Readonly<Record<NotificationFormat, string>> = {
  webhook: 'webhook',
  slack: 'Slack',
  discord: 'Discord',
  ntfy: 'ntfy',
  email: 'e-mail',
  heartbeat: 'heartbeat',
}

const ChannelForm = ({ onAdded }: { readonly onAdded: (added: AddedChannel) => void }) => {
  const name = useField()
  const form = useField('webhook')
  const to = useField()
  const cluster = useField()
  const quiet = useField()
  const body = {
    name: name.value.trim(),
    form: form.value as NotificationFormat,
    to: to.value.trim(),
    ...(cluster.value !== '' && { cluster: cluster.value }),
    ...(quiet.value.trim() !== '' && {
      quiet: quiet.value.trim(),
      timeZone: new Intl.DateTimeFormat().resolvedOptions().timeZone,
    }),
  }
  const toLabel = body.form === 'email' ? 'E-mail address' : 'URL'
  return (
    <Section title="New channel">
      <div class="fields">
        <TextField label="Name" autocapitalize="off" {...name} />
        <Select label="Format" field={form} options={FORMAT_LABELS} />
        <TextField label={toLabel} isWide autocapitalize="off" autocomplete="off" {...to} />
        <ClusterSelect field={cluster} />
        <TextField label="Quiet hours" placeholder="22:00-07:00" {...quiet} />
        <div>
          <ActionButton
            first
            route="receiver.add"
            request={{ body }}
            labels={{ form: 'Format', to: toLabel, quiet: 'Quiet hours' }}
            onDone={onAdded}
            disabledReason={(body.name === '' || body.to === '') && 'Give a name and an address first.'}
          >
            Add channel
          </ActionButton>
        </div>
      </div>
    </Section>
  )
}

const Delivery = ({ sentAt, failure }: NotificationChannelResponse) => {
  if (failure !== null) return <span class="lost">failed: {failure}</span>
  return sentAt === null ? (
    <span class="soft">nothing sent yet</span>
  ) : (
    <>
      delivered <Time at={sentAt} as="ago" />
    </>
  )
}

const rowOf = (channel: NotificationChannelResponse, again: () => void, mayChange: boolean): TableRow => {
  const { name, form, at, cluster, quiet, timeZone, hosts } = channel
  const request = { params: { name } }
  return {
    key: name,
    cells: () => [
      name,
      [
        `${FORMAT_LABELS[form]} to ${at}`,
        cluster && `only ${cluster}`,
        quiet && `quiet ${quiet} ${timeZone}`,
        hosts && hosts.length > 0 && `also from ${formatList(hosts)}`,
      ]
        .filter(Boolean)
        .join(', '),
      <span role="status">
        <Delivery {...channel} />
      </span>,
      mayChange && (
        <span class="links">
          <ActionButton route="receiver.test" request={request} onDone={again}>
            Send a test
          </ActionButton>
          <ConfirmButton label="Remove…" route="receiver.remove" request={request} onDone={again}>
            Remove {name}
          </ConfirmButton>
        </span>
      ),
    ],
  }
}

const alertsHeadline = (channels: readonly NotificationChannelResponse[]) => {
  const failing = channels.filter(({ failure }) => failure !== null).map(({ name }) => name)
  if (failing.length > 0)
    return { mark: 'lost', sentence: `Alerts don't reach ${formatList(failing)}.` } as const
  return channels.length === 0
    ? ({ mark: 'next', sentence: 'No notification channel receives alerts yet.' } as const)
    : ({ mark: 'well', sentence: `Alerts go to ${formatList(channels.map(({ name }) => name))}.` } as const)
}

/** The screen that lists, adds, tests and removes notification channels. */
export const AlertsScreen = () => {
  const mayChange = useHasPermission('admin')
  const [added, setAdded] = useState<AddedChannel | null>(null)
  const { value: channels, again } = useQuery('receiver.list', { query: {} }, usePollingRound(15_000))
  if (channels === null) return <Loading />
  const signed = channels.find(({ name, form }) => name === added?.receiver.name && form === 'webhook')
  return (
    <>
      <StatusHeadline
        {...alertsHeadline(channels)}
        lines={[
          `Drover sends one alert when a cluster needs attention, and one when that is over.${mayChange ? '' : ' An admin can change the channels.'}`,
        ]}
      >
        {signed && added && (
          <>
            <p>Alerts to {signed.name} are signed with this secret. It isn't shown again.</p>
            <CopyableCommand text={added.secret} />
          </>
        )}
      </StatusHeadline>
      <TableSection
        title="Channels"
        columns={[['Name'], ['Destination', 2], ['Last alert'], ['Actions', 2]]}
        rows={channels.map((channel) => rowOf(channel, again, mayChange))}
      />
      {mayChange && <ChannelForm key={added?.secret} onAdded={(one) => (setAdded(one), again())} />}
    </>
  )
}
