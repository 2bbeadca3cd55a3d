package claims

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWhichHintedToolsAreOrdered(t *testing.T) {
	server := open(t, Config{Command: []string{"server"}})
	for _, tt := range []struct{ kind, word, names string }{
		// These names are from public servers.
		{"waits for a screen", "wait", `browser_wait_for scraping_browser_wait_for_ref
			agent_browser_wait_ms agent_browser_wait_for_url webview_wait_for ui_wait wait_for_ui WaitFor`},
		{"switches", "switch", "switch-connection switch_profile"},
		{"connects", "connect", "connect"},
		{"disconnects", "disconnect", "disconnect"},
		{"activates", "activate", "activate_project"},
		{"starts", "start", "start_search start_dev_server browser_start_tracing"},
		{"polls", "", `wait_for_build devserver_wait_for_build wait_for_session wait_for_text
			wait_for_new_message wait_for_run_to_complete webview_select_element get-actor-run`},
		{"only reads", "", `browser_snapshot whoop_get_sleep whoop_sleep_trend query_sleep_data
			unifi_get_switch_ports oura_quickstart oura_connection_status dataconnect_build`},
		{"is missed", "", "tap browser_highlight read_process_output wait_minutes stop_dev_server"},

		// These are made up.
		{"pauses", "sleep", "sleep"},
		{"has another spelling", "wait", "page.waitFor waitForUI BROWSER_WAIT"},
		{"has a noun", "", "list_switch_ports describe_switch show_switch connect_status"},
		{"polls", "", "wait_for_container_start wait_for_page_build browser_wait_job ui_wait_message"},
		{"has no word", "", "for _ 等待"},
	} {
		for name := range strings.FieldsSeq(tt.names) {
			assert.Equal(t, tt.word, server.Tool(name, true).OrderWord(), "%s %s", name, tt.kind)
			assert.Empty(t, server.Tool(name, false).OrderWord(), "%s without the hint", name)
		}
	}
}
