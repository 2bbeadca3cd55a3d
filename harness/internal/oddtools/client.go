package oddtools

import (
	"net/http"
	"net/http/httptest"
)

// URL is a base URL for a [Client], which ignores it.
const URL = "https://provider.invalid"

// Client returns a client whose requests go straight to a handler. It uses no network, so it works
// under testing/synctest.
func Client(h http.Handler) *http.Client { return &http.Client{Transport: direct{h}} }

type direct struct{ handler http.Handler }

func (d direct) RoundTrip(r *http.Request) (*http.Response, error) {
	defer r.Body.Close()
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	recorder := httptest.NewRecorder()
	d.handler.ServeHTTP(recorder, r)
	response := recorder.Result()
	response.Request = r
	return response, nil
}
