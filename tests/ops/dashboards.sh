#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the dashboards fit Grafana's schema, with the options of each kind of panel. e2e/metrics.sh runs their queries.
# Method: the schema comes as types of TypeScript, so each dashboard is compiled as a constant of that type.
. "$(dirname "$0")/../e2e/lib.sh"
dashboards=$(realpath "${CRETO_ROOT:?set it to the folder of the project}/ops/grafana")
cd "$home" || exit 1
must 'npm has the schema' works npm install --prefix . --no-audit --prefer-offline --ignore-scripts \
    @grafana/schema@13.2.3 typescript@7.1.2

cat >schema.ts <<'END'
import type {Dashboard, FieldConfig, FieldConfigSource, Panel, RowPanel} from '@grafana/schema';
import type * as Stat from '@grafana/schema/dist/esm/raw/composable/stat/panelcfg/x/StatPanelCfg_types.gen';
import type * as Graph from
    '@grafana/schema/dist/esm/raw/composable/timeseries/panelcfg/x/TimeSeriesPanelCfg_types.gen';
import type * as Timeline from
    '@grafana/schema/dist/esm/raw/composable/statetimeline/panelcfg/x/StateTimelinePanelCfg_types.gen';

// JSON has the values of an enum, not its members.
type Json<T> = T extends string ? `${T}` : T extends object ? {[K in keyof T]: Json<T[K]>} : T;
type PanelOf<Type, Options, Custom> = Omit<Panel, 'type' | 'options' | 'fieldConfig'> & {
    type: Type,
    options: Partial<Options>, // Grafana has defaults
    fieldConfig: Omit<FieldConfigSource, 'defaults'> & {defaults: Omit<FieldConfig, 'custom'> & {custom?: Custom}},
};
export type Checked = Json<Omit<Dashboard, 'panels'> & {panels: Array<RowPanel
    | PanelOf<'stat', Stat.Options, never>
    | PanelOf<'timeseries', Graph.Options, Graph.FieldConfig>
    | PanelOf<'state-timeline', Timeline.Options, Timeline.FieldConfig>>}>;
END
fits() { # fits FILE [SED]
    echo "export const it: import('./schema').Checked = $(sed "${2:-}" "$1" | jq .);" >dashboard.ts
    node_modules/.bin/tsc --strict --noEmit --skipLibCheck --lib es2022 --module preserve dashboard.ts
}
is_refused() { fails_with 2 "$2" fits "$dashboards/overview.json" "s/$1/$2/"; } # is_refused TEXT REPLACEMENT

for file in "$dashboards"/*.json; do check "${file##*/} fits" fits "$file"; done
check 'an unknown member does not' is_refused gridPos gridPlace
check 'nor an unknown kind of panel' is_refused timeseries chart
check 'nor an unknown option of a panel' is_refused fillOpacity fillDensity
check 'nor an unknown value' is_refused absolute relative
check 'nor a missing member' fails_with 2 overrides fits "$dashboards/overview.json" 's/, "overrides": \[\]//'
