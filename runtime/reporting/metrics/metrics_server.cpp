// Serves Prometheus metrics at `GET /metrics` on the loopback interface, from a
// dedicated thread. It runs only during a run with `--metrics`, and reads the
// run's live status anew for each request.

#include "runtime/reporting/metrics/metrics_server.hpp"

#include "runtime/reporting/http/http_server.hpp"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace caps {

namespace {

using prometheus::MetricType;
using metric_families = std::vector<prometheus::MetricFamily>;

void add_series(prometheus::MetricFamily& family, double value,
                std::vector<prometheus::ClientMetric::Label> labels) {
  auto& series = family.metric.emplace_back();
  series.label = std::move(labels);
  if (family.type == MetricType::Counter)
    series.counter.value = value;
  else
    series.gauge.value = value;
}

/// Appends a metric of the whole run.
void add_metric(metric_families& out, const char* name, MetricType type,
                const char* help, double value) {
  out.push_back({name, help, type, {}});
  add_series(out.back(), value, {});
}

/// Appends a per-node metric, omitting nodes without a value.
template <class Getter>
void add_metric(metric_families& out, const live_status& status,
                const char* name, MetricType type, const char* help,
                Getter field) {
  out.push_back({name, help, type, {}});
  for (size_t i = 0; i < status.nodes.size(); ++i)
    if (std::optional value{std::invoke(field, status.nodes[i])})
      add_series(out.back(), static_cast<double>(*value),
                 {{"node", std::to_string(i)}});
}

/// Appends a gauge with one series per node and metric name.
void add_named_metrics(metric_families& out, const live_status& status,
                       const char* name, const char* help,
                       metric_set live_node_status::* split) {
  out.push_back({name, help, MetricType::Gauge, {}});
  for (size_t i = 0; i < status.nodes.size(); ++i)
    for (const auto& [metric, value] : status.nodes[i].*split)
      add_series(out.back(), value,
                 {{"node", std::to_string(i)}, {"metric", metric}});
}

/// Appends a metric for each inter-process edge whose `end` has reported.
template <class End, class T>
void add_metric(metric_families& out, const link_table& table, const char* name,
                MetricType type, const char* help,
                std::optional<End> edge_traffic::* end, T End::* field) {
  if (table.all().empty())
    return;
  out.push_back({name, help, type, {}});
  for (const auto& [edge, traffic] : table.all())
    if (const auto& report = traffic.*end)
      add_series(out.back(), static_cast<double>((*report).*field),
                 {{"from", std::to_string(edge.first)},
                  {"to", std::to_string(edge.second)}});
}

void add_links(metric_families& out, const link_table& table) {
  using traffic = edge_traffic;
  add_metric(out, table, "caps_link_bytes_total", MetricType::Counter,
             "Bytes sent on an edge between two processes.", &traffic::sent,
             &sent_on_edge::bytes);
  add_metric(out, table, "caps_link_messages_total", MetricType::Counter,
             "Messages sent on an edge between two processes.", &traffic::sent,
             &sent_on_edge::messages);
  add_metric(out, table, "caps_link_waiting", MetricType::Gauge,
             "Messages in the send queue.", &traffic::sent,
             &sent_on_edge::waiting);
  add_metric(out, table, "caps_link_retransmissions_total", MetricType::Counter,
             "TCP retransmissions between the two processes.", &traffic::sent,
             &sent_on_edge::retransmissions);
  add_metric(out, table, "caps_link_latency_median_seconds", MetricType::Gauge,
             "Median time from sending a message to receiving it completely.",
             &traffic::received, &received_on_edge::latency_median);
  add_metric(out, table, "caps_link_latency_p99_seconds", MetricType::Gauge,
             "99th percentile of the message latency.", &traffic::received,
             &received_on_edge::latency_p99);
}

metric_families collect_metrics(const live_status& status) {
  metric_families result;
  add_metric(result, "caps_running", MetricType::Gauge,
             "Whether training is in progress.",
             status.phase == "running" ? 1 : 0);
  add_metric(result, "caps_run_seconds", MetricType::Gauge,
             "Elapsed time since training started.", status.seconds);
  add_metric(result, status, "caps_steps_total", MetricType::Counter,
             "Training steps completed by the node.", &live_node_status::step);
  if (status.unit == progress_unit::epoch)
    add_metric(result, status, "caps_epoch", MetricType::Gauge,
               "Latest evaluated epoch of the node.",
               &live_node_status::position);
  add_metric(result, status, "caps_finished", MetricType::Gauge,
             "Whether the node has finished training.",
             &live_node_status::finished);
  add_metric(
    result, status, "caps_train_loss", MetricType::Gauge,
    "Mean training loss at the latest evaluation.",
    [](const live_node_status& node) { return node.train.get(loss_metric); });
  add_metric(result, status, "caps_test_accuracy_ratio", MetricType::Gauge,
             "Test accuracy at the latest evaluation.",
             [](const live_node_status& node) {
               return node.test.get(accuracy_metric);
             });
  add_named_metrics(result, status, "caps_train_metric",
                    "Training metrics at the latest evaluation.",
                    &live_node_status::train);
  add_named_metrics(result, status, "caps_test_metric",
                    "Test metrics at the latest evaluation.",
                    &live_node_status::test);
  add_metric(result, status, "caps_sent_bytes_total", MetricType::Counter,
             "Bytes sent by the node up to the latest evaluation.",
             &live_node_status::bytes_sent);
  add_metric(result, status, "caps_sent_messages_total", MetricType::Counter,
             "Messages sent by the node up to the latest evaluation.",
             &live_node_status::messages_sent);
  add_links(result, status.links);
  return result;
}

} // namespace

// prometheus::Exposer cannot start in this program: the thread-local storage of
// OpenBLAS, glog and LibTorch exceeds the fixed 100 KiB thread stacks of its
// web server, CivetWeb.
class metrics_server::impl {
public:
  impl(uint16_t port, std::function<live_status()> status)
    : status_(std::move(status)),
      server_(
        io_, port, "--metrics",
        [this](const http_request& request, const http_responder& respond) {
          respond(scrape(request));
        }),
      thread_([this] { io_.run(); }) {}

  ~impl() {
    io_.stop();
    thread_.join();
  }

  uint16_t port() const { return server_.port(); }

private:
  http_response scrape(const http_request& request) const {
    if (request.method != "GET")
      return http_error(405, "expected GET");
    if (request.path() != "/metrics")
      return http_error(404, "see /metrics");
    return {.content_type = "text/plain; version=0.0.4",
            .body = prometheus::TextSerializer{}.Serialize(
              collect_metrics(status_())),
            .keep_alive = false};
  }

  std::function<live_status()> status_;
  boost::asio::io_context io_{1};
  http_server server_;
  std::thread thread_;
};

metrics_server::metrics_server(uint16_t port,
                               std::function<live_status()> status)
  : impl_(std::make_unique<impl>(port, std::move(status))) {}

metrics_server::~metrics_server() = default;

uint16_t metrics_server::port() const {
  return impl_->port();
}

} // namespace caps
